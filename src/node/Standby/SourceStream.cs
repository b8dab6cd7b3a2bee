using System;
using System.Text;
using Hexad.Replication;
using Hexad.Wire.Resp;

namespace Hexad.Standby;

/// <summary>Commands of the source on their way through the applier that replicas, files and slot moves use.</summary>
internal sealed class SourceStream(SourceWrites writes) : IStreamTarget
{
    private StreamApplier? _applier;
    private int _slot, _database;

    /// <summary>Whether the bytes so far end within a command.</summary>
    public bool IsCut => _applier is { Pending: > 0 };

    bool IStreamTarget.MayApply => true;

    /// <summary>Runs the next bytes, in a database or in the selected one. Returns an error, which drops their rest, or null.</summary>
    public string? Run(ReadOnlySpan<byte> commands, int slot, int? database = null)
    {
        (_slot, _database) = (slot, database ?? _database);
        (_applier ??= new StreamApplier(this)).Receive(commands);
        if (_applier.Fault is not [_, ..] fault) return null;
        _applier = null;
        return fault;
    }

    // The units of a standby are its stamps.
    string? IStreamTarget.WhyNot(in Arguments call) =>
        Ascii.EqualsIgnoreCase(call[0], "MULTI"u8) ? "The source has sent multi, which is no change of data" : null;

    ApplyOutcome IStreamTarget.Apply(in Arguments call, int size)
    {
        if (writes.SelectedBy(call) is not { } selected) return writes.Apply(call, _database, _slot);
        _database = selected;
        return ApplyOutcome.Applied;
    }

    void IStreamTarget.BeginTransaction()
    {
    }

    void IStreamTarget.Applied(ReadOnlySpan<byte> unit)
    {
    }
}
