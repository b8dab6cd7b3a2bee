using System;

namespace Hexad.Serving.Seam;

/// <summary>Computations that need no class.</summary>
public static class Computations
{
    /// <summary>Runs a function on a worker, and gives its result to an action on the node's thread.</summary>
    public static void Compute<T>(this IHost host, Worker worker, Func<T> compute, Action<T> then) =>
        host.Submit(new Function<T>(compute) { Worker = worker, WhenDone = work => then(((Function<T>)work).Result) });

    private sealed class Function<T>(Func<T> compute) : Computation
    {
        public T Result { get; private set; } = default!;

        public override void Run() => Result = compute();
    }
}
