using System;
using Hexad.Core;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire.Resp;

namespace Hexad.Searching;

/// <summary>
/// Who waits for the reply to a search command. The work begins within the command, and the session is blocked only if it has not ended
/// by the time that the command returns.
/// </summary>
/// <param name="serving">Writes the reply.</param>
/// <param name="session">Null if the node itself calls.</param>
/// <param name="reply">The writer of the running command.</param>
/// <param name="mayWait">False in a script, a stream, or a transaction that must not be interrupted.</param>
internal sealed class Caller(ServingModule serving, Session? session, ReplyWriter? reply, bool mayWait)
{
    private bool _isWaiting;

    public Session? Session => session;

    public bool MayWait => mayWait;

    /// <summary>Whether the call comes from a primary or a log.</summary>
    public bool IsRepeated { get; init; }

    public bool HasEnded { get; private set; }

    public bool IsGone => session is { IsClosing: true } && _isWaiting;

    /// <summary>The command returns.</summary>
    public void WaitUnlessEnded()
    {
        if (HasEnded) return;
        Invariant.That(mayWait);
        _isWaiting = true;
        session!.Wait();
    }

    public void End(Action<ReplyWriter> write)
    {
        Invariant.That(!HasEnded);
        HasEnded = true;
        if (_isWaiting) session!.EndWait(write);
        else if (reply is not null) write(reply);
    }

    /// <summary>Ends a command that has written, so that WAIT covers what it has propagated after it returned.</summary>
    public void EndWrite(Action<ReplyWriter> write)
    {
        if (_isWaiting) serving.Sinks.ForEach(sink => sink.NotePosition(session!));
        End(write);
    }

    public void Fail(string error) => End(writer => writer.Error(error));

    /// <summary>The same for a command that may still take effect.</summary>
    public void FailAsUnknown(string error)
    {
        if (_isWaiting && serving.Commit.ClosesSilently(session!.Link)) serving.Sessions.Close(session, CloseMode.AfterFlush);
        Fail(error);
    }
}
