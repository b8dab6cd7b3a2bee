using System;
using System.Threading;
using Hexad.Chaos.Replies.Deployments;

namespace Hexad.Chaos.Replies;

/// <summary>The servers have done what they must not.</summary>
internal sealed class ViolationException(string message) : Exception(message);

/// <summary>What the threads of a run share.</summary>
internal sealed class Scene(Deployment deployment, long loopsPerMs)
{
    private int _longScripts;
    private volatile bool _isOver;

    public Deployment Deployment => deployment;

    /// <summary>The speed of an empty loop in a script.</summary>
    public long LoopsPerMs => loopsPerMs;

    public Tally Tally { get; } = new();

    public bool IsOver => _isOver;

    /// <summary>Whether a client waits for the reply of a long script.</summary>
    public bool HasLongScript => Volatile.Read(ref _longScripts) > 0;

    public void AddLongScripts(int count) => Interlocked.Add(ref _longScripts, count);

    public void End() => _isOver = true;
}
