using System;
using System.Linq;
using System.Threading.Tasks;
using Hexad.Client;

namespace Hexad.Life;

/// <summary>An application that looks for flushed keys during their restore. Once it has found one, it must find all.</summary>
internal static class PartialStateReader
{
    private const int PauseMs = 50;

    /// <summary>It reads until it has found them, or until the result is disposed.</summary>
    public static IDisposable Start(ClusterLife life, Contents flushed)
    {
        var end = new TaskCompletionSource();
        IGrouping<int, string>[] databases = [.. flushed.Cells.Keys.GroupBy(static key => key.Database, static key => key.Name)];
        Task reader = Ambient.Spawn(() => life.Check(() => Read(life, databases, end.Task)));
        return new Undo(() =>
        {
            end.SetResult();
            Ambient.Wait(reader);
        });
    }

    private static void Read(ClusterLife life, IGrouping<int, string>[] databases, Task end)
    {
        using var caller = new Caller(life, Role.Application);
        while (CountOf(databases[0]) is null or 0)
            if (Ambient.Wait(end, PauseMs)) return;
        foreach (IGrouping<int, string> names in Enumerable.Reverse(databases))
        {
            if (CountOf(names) is not { } count) continue;
            ClusterLife.Require(count == names.Count(), Rule.NoLoss, $"the application sees {count} of {names.Count()} restored keys");
        }

        long? CountOf(IGrouping<int, string> names)
        {
            caller.Database = names.Key;
            return caller.Call(life.Source.Balancer, ["EXISTS", .. names]) is { IsError: false } reply ? reply.Integer : null;
        }
    }
}
