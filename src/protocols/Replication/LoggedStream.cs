// The end of the replication stream, restored from an append-only file while that is loaded (StreamNotes).
//
//   commands of an append ─▶ #DIFF puts a part of them into the backlog ─▶ #REPL puts in the rest, and compares the offset
//
// An append that does not add up drops all that has been restored, and a replica that needs it takes a full copy. That is no sign of
// damage: a writer may have had to flush some commands before their place was known. The stream then begins anew behind that append.
using System;
using System.Buffers;
using System.Buffers.Text;
using Hexad.Core;
using Hexad.Wire;

namespace Hexad.Replication;

/// <summary>Restores up to <paramref name="backlogBytes"/> of the stream, and the histories that they belong to.</summary>
public sealed class LoggedStream(long backlogBytes) : IDisposable
{
    // A writer describes no append that exceeds the backlog. The file may add a SELECT to each command.
    private readonly long _maxCommandBytes = Math.Min(2 * Math.Min(backlogBytes, int.MaxValue), 1 << 30);
    private readonly InputBuffer _commands = new();
    private (Backlog Backlog, ReplicationHistory History)? _restored;
    private bool _isStarted;
    private bool _isDescribed;
    private bool _lacksCommands;

    /// <summary>Takes a command, a transaction or an annotation of an increment.</summary>
    public void Read(ReadOnlySpan<byte> unit)
    {
        if (unit[0] != '#')
        {
            _lacksCommands |= (long)_commands.Length + unit.Length > _maxCommandBytes;
            if (!_lacksCommands) _commands.Append(unit);
            _isStarted = false;
        }
        else if (unit.StartsWith(StreamNotes.StartPrefix))
        {
            _isStarted = TryStart(unit[StreamNotes.StartPrefix.Length..].TrimEnd("\r\n"u8));
            if (!_isStarted) Drop();
        }
        else if (unit.StartsWith(StreamNotes.DifferencePrefix) && !TryApply(unit[StreamNotes.DifferencePrefix.Length..].TrimEnd("\r\n"u8)))
        {
            Drop();
        }
    }

    /// <summary>An append ends at this place.</summary>
    public void Reach(ReplicationId id, ReplicationOffset offset, bool namesId)
    {
        if (namesId) _isDescribed = _isStarted;
        if (!_isDescribed || id.IsNone)
        {
            Drop();
        }
        else if (_restored is var (backlog, history) && !_lacksCommands && backlog.End + _commands.Length == offset)
        {
            backlog.Append(_commands.Waiting);
            backlog.Trim(offset);
            history.ContinueAs(id);
            history.Advance(offset - history.Offset);
        }
        else
        {
            BeginAt(id, offset);
        }

        _commands.Clear();
        (_isStarted, _lacksCommands) = (false, false);
    }

    /// <summary>Gives the stream away if it ends at this place; else null.</summary>
    public (Backlog Backlog, ReplicationHistory History)? Take(ReplicationId id, ReplicationOffset offset)
    {
        if (!EndsAt(id, offset)) return null;
        (var taken, _restored) = (_restored, null);
        return taken;
    }

    /// <summary>Frees the memory, and forgets all that it has read.</summary>
    public void Dispose()
    {
        Drop();
        _commands.Release();
        (_isStarted, _isDescribed, _lacksCommands) = (false, false, false);
    }

    private static bool TryReadNumber(ref ReadOnlySpan<byte> text, out long number)
    {
        if (!Utf8Parser.TryParse(text, out number, out int digits) || number < 0 || !text[digits..].StartsWith(":"u8)) return false;
        text = text[(digits + 1)..];
        return true;
    }

    private bool EndsAt(ReplicationId id, ReplicationOffset offset) =>
        _restored is var (backlog, history) && history.Id == id && history.Offset == offset && backlog.End == offset;

    private bool TryStart(ReadOnlySpan<byte> text)
    {
        if (!TryReadNumber(ref text, out long number) || !HexId.TryParse(text, out HexId named)) return false;
        var (id, offset) = (new ReplicationId(named), new ReplicationOffset(number));
        if (!EndsAt(id, offset)) BeginAt(id, offset);
        return true;
    }

    private void BeginAt(ReplicationId id, ReplicationOffset offset)
    {
        Drop();
        _restored = (new Backlog(offset, backlogBytes), new ReplicationHistory(id, offset) { KeepsEarlier = true });
    }

    private bool TryApply(ReadOnlySpan<byte> text)
    {
        Span<byte> extra = stackalloc byte[StreamNotes.LineExtraBytes];
        if (_restored is not var (backlog, _) || !TryReadNumber(ref text, out long same) || !TryReadNumber(ref text, out long own)
            || same > _commands.Length || own > _commands.Length - same
            || Base64.DecodeFromUtf8(text, extra, out _, out int length) != OperationStatus.Done) return false;
        backlog.Append(_commands.Waiting[..(int)same]);
        backlog.Append(extra[..length]);
        _commands.Consume((int)(same + own));
        return true;
    }

    private void Drop()
    {
        _restored?.Backlog.Dispose();
        _restored = null;
    }
}
