using System;
using System.Collections.Generic;
using Hexad.Calls;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Wire;

namespace Hexad.ChangeLog;

/// <summary>
/// The changes that were too large for the last pages of this member. A standby fetches each in parts from its file, so no message is
/// long, and one that stops holds no memory. It names a change by a ticket, and so can read nothing else in the file.
/// </summary>
internal sealed class LargeChanges
{
    public const string Topic = "changes.part";

    /// <summary>The longest change that a page has itself, and the length of a part.</summary>
    public const int PartBytes = 4 << 20;

    private const int MaxCount = 1024;
    private const string Unknown = "TRYAGAIN The node no longer has this change at hand";

    private readonly NodeState _node;
    private readonly CallsModule _calls;

    // The last that was offered or read comes last.
    private readonly List<(long Ticket, string Path, long Offset, int Length)> _offered = [];

    public LargeChanges(NodeState node, CallsModule calls)
    {
        (_node, _calls) = (node, calls);
        calls.Handle(Topic, Read);
    }

    public static RpcRequest Request(long ticket, long offset) =>
        new(Topic, new FieldWriter().Number(ticket).Number(offset).ToArray()) { IsRepeatable = true };

    public LargeChange Offer(string path, long offset, int length)
    {
        if (_offered.Count == MaxCount) _offered.RemoveAt(0);
        _offered.Add((_node.SeededRandom.Below(ChangesModule.MaxStamp), path, offset, length));
        return new LargeChange($"{_calls.Myself.Id}", _offered[^1].Ticket, length);
    }

    private void Read(IncomingRpc rpc)
    {
        var fields = new FieldReader(rpc.Body);
        (long ticket, long offset) = (fields.Stamp(), fields.Stamp());
        int index = _offered.FindLastIndex(change => change.Ticket == ticket && offset < change.Length);
        if (!fields.IsComplete || index < 0)
        {
            rpc.Fail(Unknown);
            return;
        }

        (_, string path, long start, int length) = _offered[index];
        _offered.Add(_offered[index]);
        _offered.RemoveAt(index);
        _node.Host.Submit(new FileWork
        {
            Worker = Worker.Changes,
            Verb = FileVerb.Read,
            Path = path,
            Offset = start + offset,
            MaxBytes = (int)Math.Min(PartBytes, length - offset),
            WhenDone = work => Send(rpc, (FileWork)work),
        });
    }

    private void Send(IncomingRpc rpc, FileWork read)
    {
        if (read.Fault != FileFault.None || read.Result.Length == 0) rpc.Fail(Unknown);
        else _node.Host.Compute(Worker.Changes, () => new FieldWriter().Packed(read.Result).ToArray(), rpc.RespondAtOnce);
    }
}
