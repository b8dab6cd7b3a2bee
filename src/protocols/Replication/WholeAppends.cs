// Reads an append-only file, and can hold back commands until the annotation that ends their append:
//
//   … #REPL │ command command #REPL │ command comm
//           └─── applied at once ───┘└── held: no part of any offset, and never confirmed
//
// A member of a durable shard cuts off what is held at the end. Its data then belongs to an offset, so that its life goes on.
using System;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Replication;

/// <summary>Applies one file of an append-only file.</summary>
public sealed class WholeAppends : IStreamTarget
{
    private readonly IStreamTarget _target;
    private readonly StreamApplier _file;
    private readonly StreamApplier _released;
    private readonly InputBuffer _held = new();

    /// <summary>Creates a reader that holds nothing back.</summary>
    public WholeAppends(IStreamTarget target) =>
        (_target, _file, _released) = (target, new StreamApplier(this, isFile: true), new StreamApplier(target, isFile: true));

    /// <summary>Whether commands are held back. The target may change it when it gets the end of an append.</summary>
    public bool Holds { get; set; }

    /// <summary>The length of the whole commands and annotations that are held back.</summary>
    public long HeldBytes => _held.Length;

    /// <summary>Whether the file has noted a synced length so far, perhaps in what is held back.</summary>
    public bool NotesSyncs { get; private set; }

    /// <summary>The number of received bytes that are neither applied nor held back.</summary>
    public long Pending => _file.Pending + _released.Pending;

    /// <inheritdoc cref="StreamApplier.Fault"/>
    public string Fault => _released.Fault.Length > 0 ? _released.Fault : _file.Fault;

    /// <inheritdoc cref="StreamApplier.IsDamaged"/>
    public bool IsDamaged => _released.Fault.Length == 0 && _file.IsDamaged;

    bool IStreamTarget.MayApply => _released.Fault.Length == 0;

    /// <summary>Processes the next bytes of the file.</summary>
    public void Receive(ReadOnlySpan<byte> bytes) => _file.Receive(bytes);

    /// <summary>Applies what is held back.</summary>
    public void Release()
    {
        _released.Receive(_held.Waiting);
        _held.Clear();
    }

    string? IStreamTarget.WhyNot(in Arguments call) => _target.WhyNot(call);

    ApplyOutcome IStreamTarget.Apply(in Arguments call, int size) => Holds ? ApplyOutcome.Applied : _target.Apply(call, size);

    void IStreamTarget.BeginTransaction()
    {
        if (!Holds) _target.BeginTransaction();
    }

    void IStreamTarget.AbandonTransaction() => _target.AbandonTransaction();

    void IStreamTarget.Applied(ReadOnlySpan<byte> unit)
    {
        NotesSyncs = NotesSyncs || (unit[0] == '#' && AofNotes.GreatestSynced(unit) >= 0);
        // The checksum of an append follows its place.
        if (!Holds || (_held.Length == 0 && unit.StartsWith("#SUM:"u8)))
        {
            _target.Applied(unit);
            return;
        }

        _held.Append(unit);
        if (unit.StartsWith("#REPL:"u8) || unit.StartsWith(MemberNote.Cut)) Release();
    }
}
