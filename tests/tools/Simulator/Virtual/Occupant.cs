using System;
using Hexad.Core;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.Simulator.Virtual;

/// <summary>What lives in a process: a node, and what the simulator may know of its inside.</summary>
public abstract class Occupant
{
    /// <summary>The node.</summary>
    public abstract INode Node { get; }

    /// <summary>The memory of the node's outputs.</summary>
    public abstract SegmentPool Segments { get; }

    /// <summary>
    /// Describes the node's present state for the checkers. The result travels with the replies that the node has just written.
    /// </summary>
    public virtual object? NewMark() => null;

    /// <summary>The script that the node is executing, or null.</summary>
    public virtual object? RunningScript => null;

    /// <summary>The number of the last call that the node has begun, and the name of its command.</summary>
    public virtual (long Number, string Command) LatestCall => (0, "");

    /// <summary>Whether the node is ending its script before its time.</summary>
    public virtual bool IsScriptAborted => false;

    /// <summary>Gives received bytes to the node.</summary>
    public virtual void Receive(StepTime now, Link link, ReadOnlySpan<byte> bytes) => Node.Received(now, link, bytes);

    /// <summary>The host is about to send output in the middle of a script.</summary>
    public virtual void Pumping()
    {
    }

    /// <summary>The node has submitted a file operation.</summary>
    public virtual void Submitted(FileWork work)
    {
    }

    /// <summary>The disk has finished a file operation; the node does not know that yet.</summary>
    public virtual void Finished(FileWork work)
    {
    }

    /// <summary>What the node gets when it reads these bytes of a file.</summary>
    public virtual byte[] Reading(string path, byte[] bytes) => bytes;

    /// <summary>The process is gone: gives back native memory.</summary>
    public virtual void Free()
    {
    }
}

/// <summary>Makes the occupant of a process that starts.</summary>
public delegate Occupant OccupantMaker(Process process, ulong seed);
