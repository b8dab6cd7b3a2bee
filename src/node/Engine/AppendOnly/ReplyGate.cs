// A reply may leave only when every write before it is in the append-only file: with appendfsync always on disk, else written, so that
// it survives the end of the process.
//
//   iteration ─▶ links that got output ─▶ commands not written yet? ─▶ the output is held ─▶ append, sync ─▶ the output is released
//
// All output of an iteration is held with it, also that of clients which only read: they may have seen the writes. The cluster bus and
// answers to PING are not held, so that a slow disk does not make the node look dead.
using System.Collections.Generic;
using Hexad.Engine.Seam;

namespace Hexad.Engine;

/// <summary>Holds the output of clients and replicas until the append-only file has the writes before it.</summary>
internal sealed class ReplyGate(Node node, AofWriter writer)
{
    private readonly List<Link> _flushed = [];
    private readonly Queue<Mark> _marks = [];

    /// <summary>Output of a link up to <paramref name="Output"/> may be sent when the file is safe up to <paramref name="File"/>.</summary>
    private readonly record struct Mark(Link Link, long Output, long File);

    /// <summary>Whether commands are written to a file.</summary>
    public bool IsOn { get; set; }

    /// <summary>Whether output has to pass here.</summary>
    public bool IsUsed => IsOn || _marks.Count > 0;

    /// <summary>How often held output has been released.</summary>
    public long ReleaseCount { get; private set; }

    /// <summary>A link has output. It may be reported several times in an iteration.</summary>
    public void Flushed(Link link)
    {
        if (_flushed.Count == 0 || _flushed[^1] != link) _flushed.Add(link);
    }

    /// <summary>An iteration has ended: holds its output if it follows commands that are not in the file.</summary>
    public void EndBatch()
    {
        // While the file cannot be written, writes are refused, and reads are served.
        bool isSafe = writer.End <= writer.Safe || writer.HasFailed;
        foreach (Link link in _flushed)
        {
            if (isSafe)
            {
                ReleaseCount += IsHeld(link) ? 1 : 0;
                link.Output.HeldFrom = long.MaxValue;
                continue;
            }

            if (link.Output.HeldFrom == long.MaxValue) link.Output.HeldFrom = link.Output.Sent;
            _marks.Enqueue(new Mark(link, link.Output.Written, writer.End));
        }

        _flushed.Clear();
    }

    /// <summary>More of the file is safe.</summary>
    public void Release()
    {
        while (_marks.TryPeek(out Mark mark) && mark.File <= writer.Safe)
        {
            _marks.Dequeue();
            Release(mark.Link, mark.Output);
        }
    }

    /// <summary>
    /// The file cannot be written: clients that wait for replies learn by a closed connection that the outcome is unknown.
    /// </summary>
    public void Fail()
    {
        while (_marks.TryDequeue(out Mark mark))
            if (IsHeld(mark.Link) && mark.Link.Owner is Session session) node.Sessions.Close(session, CloseMode.Now);
    }

    /// <summary>This node may have been replaced: clients must not take a write for done whose reply is still held.</summary>
    public void DropReplies()
    {
        foreach (Mark mark in _marks.ToArray())
            if (IsHeld(mark.Link) && mark.Link.Owner is Session { IsClient: true } session) node.Sessions.Close(session, CloseMode.Now);
    }

    private static bool IsHeld(Link link) => link.Output.HeldFrom < long.MaxValue;

    // Output that came after the last mark belongs to this iteration, whose end decides about it.
    private void Release(Link link, long output)
    {
        if (!IsHeld(link)) return;
        ReleaseCount++;
        link.Output.HeldFrom = output == link.Output.Written ? long.MaxValue : output;
        node.Host.Flush(link);
    }
}
