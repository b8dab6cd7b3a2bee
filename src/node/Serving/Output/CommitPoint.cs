// The only way from a link's output to its socket. Bytes that are written to a link stay there until this class releases them.
//
//   Send ─▶ open ─▶ (no call is half done) sealed ─▶ is the append-only file behind? ─ no ─▶ clear ─▶ (end of the batch) released
//                                                                 └─ yes ─▶ held until the file is safe up to its present end ─┘
//
// Output is open while it may depend on writes that have not been propagated yet: a script can publish a message long before it ends.
// When it is sealed, it depends on everything that has been propagated, also if its client only reads: it may have seen these writes.
// The file is safe when the bytes are on disk with appendfsync always, else when the system has them.
//
// The cluster bus, the web port and this node's own requests to other servers depend on nothing, so that a slow disk does not make the
// node look dead. Neither do replies in the middle of a script, which cannot read data; but the bytes of a link keep their order.
using System.Collections.Generic;
using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.Serving;

/// <summary>Decides when output may leave: when the writes that it may depend on are as safe as the options want them.</summary>
public sealed class CommitPoint(NodeState node, ServingModule serving)
{
    private readonly List<Link> _open = [];
    private readonly List<Link> _held = [];
    private readonly List<Link> _clear = [];
    private long _firstDue = long.MaxValue;

    /// <summary>The append-only file.</summary>
    public ICommitSource Log { get; set; } = null!;

    /// <summary>Whether held output will be released at the end of this batch.</summary>
    public bool HasDue => _held.Count > 0 && IsSafe(_firstDue);

    /// <summary>Sends the output of a link, with what is added to it in this batch, when all writes so far are safe.</summary>
    public void Send(Link link)
    {
        if (link.Commit.IsOpen) return;
        if (link.Kind != LinkKind.Client || (serving.LongScripts.IsServing && link != serving.LongScripts.Running!.Caller.Link))
        {
            SendIndependent(link);
            return;
        }

        link.Commit.IsOpen = true;
        _open.Add(link);
    }

    /// <summary>Sends the replication stream: it has only writes that have been propagated, so it does not wait for a script.</summary>
    public void SendStream(Link link)
    {
        if (!link.Commit.IsOpen) Seal(link);
    }

    /// <summary>Sends output that depends on no write beyond those that the earlier output of its link waits for.</summary>
    public void SendIndependent(Link link)
    {
        if (link.Kind != LinkKind.Client)
        {
            Release(link, link.Output.Written);
        }
        else if (!link.Commit.IsOpen)
        {
            link.Commit.SealedTo = link.Output.Written;
            if (!link.Commit.IsHeld) MarkClear(link);
        }
    }

    /// <summary>
    /// All writes so far have been propagated, so it is known what the output so far waits for. A call that may run for long does this
    /// before it begins; otherwise the replies to earlier calls wait for its end.
    /// </summary>
    public void Seal()
    {
        if (serving.Services.Propagation.Count > 0) return;
        for (int i = 0; i < _open.Count; i++)
        {
            _open[i].Commit.IsOpen = false;
            Seal(_open[i]);
        }

        _open.Clear();
    }

    /// <summary>Passes the output that is sealed and safe to the host.</summary>
    public void Release()
    {
        if (HasDue) EndHolds();
        for (int i = 0; i < _clear.Count; i++)
        {
            Link link = _clear[i];
            link.Commit.IsClear = false;
            Release(link, link.Commit.ClearTo);
        }

        _clear.Clear();
    }

    /// <summary>The file cannot be written: those that wait for it learn by a closed connection that the outcome is unknown.</summary>
    public void DropUnsafe()
    {
        foreach (Link link in (Link[])[.. _held, .. _open])
            if (link.Commit.IsOpen ? Log.End > Log.Safe : link.Commit.LastPosition > Log.Safe) Drop(link);
    }

    /// <summary>This node may have been replaced: clients must not take a write for done whose reply waits for the file.</summary>
    public void DropHeldReplies() => DropReplies([.. _held]);

    /// <summary>This node may have been replaced in the middle of this batch: no reply that has not been released may leave.</summary>
    public void DropAllReplies() => DropReplies([.. _held, .. _open, .. _clear]);

    private bool IsSafe(long position) => position <= Log.Safe || !Log.IsBehind;

    private void Seal(Link link)
    {
        ref LinkCommit commit = ref link.Commit;
        long from = commit.SealedTo;
        commit.SealedTo = link.Output.Written;
        if (Log.IsBehind && commit.SealedTo > from)
        {
            if (!commit.IsHeld) _held.Add(link);
            commit.Hold(from, Log.End);
            if (Log.End < _firstDue) _firstDue = Log.End;
        }
        else if (!commit.IsHeld)
        {
            MarkClear(link);
        }
    }

    private void MarkClear(Link link)
    {
        if (link.Commit.IsClear) return;
        link.Commit.IsClear = true;
        _clear.Add(link);
    }

    private void EndHolds()
    {
        long safe = Log.IsBehind ? Log.Safe : long.MaxValue;
        int kept = 0;
        _firstDue = long.MaxValue;
        for (int i = 0; i < _held.Count; i++)
        {
            Link link = _held[i];
            if (link.Commit.EndHolds(safe)) MarkClear(link);
            if (!link.Commit.IsHeld) continue;
            _held[kept++] = link;
            if (link.Commit.FirstPosition < _firstDue) _firstDue = link.Commit.FirstPosition;
        }

        _held.RemoveRange(kept, _held.Count - kept);
    }

    private void DropReplies(Link[] links)
    {
        foreach (Link link in links)
            if (link.Owner is not Session { IsClient: false }) Drop(link);
    }

    // A client that has sent QUIT has no session, and the host closes its link when the output is empty.
    private void Drop(Link link)
    {
        if (link.Output.IsEmpty) return;
        link.Output.Clear();
        link.Commit.SealedTo = link.Output.Written;
        MarkClear(link);
        if (SessionTable.Of(link) is { } session) serving.Sessions.Close(session, CloseMode.Now);
    }

    private void Release(Link link, long position)
    {
        Invariant.That(link.Kind != LinkKind.Client || position <= link.Commit.SealedTo || link.Output.IsEmpty);
#pragma warning disable RS0030 // This is the commit point.
        link.Output.Release(position);
        node.Host.Flush(link);
#pragma warning restore RS0030
    }
}
