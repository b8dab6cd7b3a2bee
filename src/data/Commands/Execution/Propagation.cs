// The commands that a call propagates to replicas and to the append-only file.
//
// By default, a write that changed something is propagated as it was called. A command whose result depends on the time or on random
// numbers propagates the result instead: SETEX with a relative time becomes SET … PXAT, SPOP becomes SREM.
//
// The commands are encoded as RESP once, for all targets:
//
//   bytes    *3\r\n$3\r\nSET\r\n…   *2\r\n$6\r\nUNLINK\r\n…
//   items    34 bytes, database 0    26 bytes, database 0, only to replicas
using System;
using System.Buffers.Text;
using System.Runtime.CompilerServices;
using Hexad.Core;
using Hexad.Wire.Resp;

namespace Hexad.Commands;

/// <summary>The targets of a propagated command.</summary>
[Flags]
public enum PropagationTarget : byte
{
    AppendOnlyFile = 1,
    Replicas = 2,
    Both = AppendOnlyFile | Replicas,
    /// <summary>Both, even if a script restricts the targets: for expired keys.</summary>
    Always = Both | 4,
}

/// <summary>A command to propagate: a range of <see cref="Propagation.Bytes"/>, its database and its targets.</summary>
public readonly record struct PropagatedCommand(int Start, int Length, int Database, PropagationTarget Target);

/// <summary>The commands that the running command propagates.</summary>
public sealed class Propagation
{
    /// <summary>The commands of a call or a script are in one buffer, which cannot be much larger than this.</summary>
    public const long HighestLimitBytes = 1536L << 20;

    private readonly CommandEncoder _encoder = new() { GrowsInPlace = true };
    private int _begun;
    private int _argumentsLeft;
    private int _database;
    private PropagationTarget _target;
    private PropagatedCommand[] _items = new PropagatedCommand[8];

    /// <summary>Whether the call itself is not propagated: other commands replace it, or there is nothing to propagate.</summary>
    public bool InsteadOfCall { get; private set; }

    /// <summary>Whether the call itself is propagated even if it counted no change.</summary>
    public bool Forced { get; private set; }

    /// <summary>The commands, in order.</summary>
    public ReadOnlySpan<PropagatedCommand> Items => _items.AsSpan(0, Count);

    public int Count { get; private set; }

    /// <summary>The commands' encoded bytes.</summary>
    public ReadOnlySpan<byte> Bytes => _encoder.Bytes;

    /// <summary>What a call may propagate however little memory is free: see <see cref="CommandServices.PropagationLimit"/>.</summary>
    public long AssuredBytes { get; set; } = HighestLimitBytes;

    /// <summary>Removes everything, before a new command.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Clear()
    {
        Invariant.That(_argumentsLeft == 0);
        _encoder.Clear();
        Count = 0;
        InsteadOfCall = Forced = false;
    }

    /// <summary>Gives back the room that very many commands have taken, unless there are commands now.</summary>
    public void Shrink()
    {
        const int KeptItems = 1024;
        if (Count == 0 && _items.Length > KeptItems) _items = new PropagatedCommand[KeptItems];
    }

    /// <summary>Ends a call within another one: its commands remain, but what it set for itself does not apply to the outer call.</summary>
    public void EndInnerCall() => InsteadOfCall = Forced = false;

    /// <summary>Restricts the commands from index <paramref name="from"/> on to these targets.</summary>
    public void Restrict(int from, PropagationTarget target)
    {
        int kept = from;
        for (int i = from; i < Count; i++)
        {
            PropagatedCommand item = _items[i];
            if (item.Target != PropagationTarget.Always) item = item with { Target = item.Target & target };
            if (item.Target != 0) _items[kept++] = item;
        }

        Count = kept;
    }

    /// <summary>Does not propagate the call.</summary>
    public void Nothing() => InsteadOfCall = true;

    /// <summary>Propagates the call even if it counted no change.</summary>
    public void Force() => Forced = true;

    /// <summary>
    /// Begins a command that is propagated instead of the call. <see cref="Add(ReadOnlySpan{byte})"/> adds its arguments.
    /// </summary>
    public void Instead(int database, int arguments, PropagationTarget target = PropagationTarget.Both)
    {
        InsteadOfCall = true;
        Also(database, arguments, target);
    }

    /// <summary>Propagates the deletion of a key instead of the call.</summary>
    public void InsteadRemoval(int database, ReadOnlySpan<byte> key, bool unlink = false)
    {
        Instead(database, 2);
        Add(unlink ? "UNLINK"u8 : "DEL"u8);
        Add(key);
    }

    /// <summary>Begins a command that is propagated before the call, in addition to it.</summary>
    public void Also(int database, int arguments, PropagationTarget target = PropagationTarget.Both)
    {
        Invariant.That(_argumentsLeft == 0 && arguments > 0);
        _begun = _encoder.Length;
        _database = database;
        _target = target;
        _argumentsLeft = arguments;
        _encoder.Begin(arguments);
    }

    /// <summary>Propagates a whole call, after what was said so far.</summary>
    public void Also(int database, in Arguments call)
    {
        Invariant.That(_argumentsLeft == 0);
        _begun = _encoder.Length;
        _encoder.Add(call);
        Complete(database, PropagationTarget.Both);
    }

    /// <summary>Adds an argument to the command that was begun.</summary>
    public void Add(ReadOnlySpan<byte> argument)
    {
        Invariant.That(_argumentsLeft > 0);
        _encoder.Add(argument);
        if (--_argumentsLeft == 0) Complete(_database, _target);
    }

    /// <summary>The same for an argument in pieces.</summary>
    public void Add(ReadOnlyMemory<byte>[] pieces)
    {
        Invariant.That(_argumentsLeft > 0);
        _encoder.Add(pieces);
        if (--_argumentsLeft == 0) Complete(_database, _target);
    }

    /// <summary>Adds an integer as an argument.</summary>
    public void Add(long argument)
    {
        Span<byte> digits = stackalloc byte[20];
        Utf8Formatter.TryFormat(argument, digits, out int length);
        Add(digits[..length]);
    }

    private void Complete(int database, PropagationTarget target)
    {
        if (Count == _items.Length) Array.Resize(ref _items, Count * 2);
        _items[Count++] = new PropagatedCommand(_begun, _encoder.Length - _begun, database, target);
    }
}
