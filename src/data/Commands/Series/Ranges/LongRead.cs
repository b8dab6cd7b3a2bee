using System;
using System.Collections.Generic;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>A read of time series that runs in slices if its caller can wait. The client gets the reply when it is complete.</summary>
public sealed class LongRead : ILongReply
{
    private readonly SeriesWork _work;
    private readonly IEnumerator<SliceEnd> _task;
    private bool _isRunning, _isOver;

    /// <param name="call">The call.</param>
    /// <param name="work">Taken from the node; it is disposed with this object.</param>
    /// <param name="task">Writes the reply. It fails, if at all, before it has written anything.</param>
    public LongRead(scoped in CommandContext call, SeriesWork work, Func<ReplyWriter, IEnumerable<SliceEnd>> task)
    {
        ReplyWriter aside = call.Reply.CreateAside();
        (_work, Output, _task) = (work, aside.Target, task(call.MayBlock ? aside : call.Reply).GetEnumerator());
    }

    /// <inheritdoc/>
    public OutputQueue Output { get; }

    /// <summary>Is called at the end, also if the client has gone.</summary>
    public Action? Ended { get; set; }

    /// <summary>Runs the next slice if the call has yielded before.</summary>
    public static bool TryResume(scoped in CommandContext call)
    {
        if (!call.MayBlock || call.Progress is not LongRead read) return false;
        read.Run(call);
        return true;
    }

    /// <summary>Runs a slice, and yields or replies.</summary>
    public void Run(scoped in CommandContext call)
    {
        _isRunning = true;
        bool hasEnded = _work.Run(_task, call.Db, call.MayBlock);
        _isRunning = false;
        if (!hasEnded)
        {
            call.Yield(this);
            return;
        }

        if (_work.Error is { } error) call.Reply.Error(error);
        else call.Reply.Target.TakeAll(Output);
        Dispose();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        // If its client is closed during a slice, it is disposed again at the end of that.
        if (_isOver || _isRunning) return;
        _isOver = true;
        Ended?.Invoke();
        _task.Dispose();
        _work.Dispose();
        Output.Clear();
    }
}
