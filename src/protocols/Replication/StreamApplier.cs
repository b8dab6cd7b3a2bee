// Parses the stream of the primary and applies it unit by unit:
//
//   unit = command | MULTI command* EXEC
//
// When a whole unit has been applied, its bytes are added to the history and are passed on unchanged to the replicas of this node. A
// transaction is buffered until its EXEC has arrived. So if the connection breaks in the middle of a transaction, none of it has been
// applied, and the replica requests it again from its MULTI on. A unit with a command that fails ends there, and is no part of the history.
using System;
using System.Text;
using Hexad.Core;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.Replication;

/// <summary>Executes the commands of a stream.</summary>
public interface IStreamTarget
{
    /// <summary>Whether a command may be executed now. If not, the rest is buffered until <see cref="StreamApplier.Resume"/>.</summary>
    bool MayApply { get; }

    /// <summary>These commands will probably be executed next. The target may fetch memory for them, and changes nothing.</summary>
    void Foresee(RequestParser commands, ReadOnlySpan<byte> bytes)
    {
    }

    /// <summary>Why a command cannot be executed here, or null. It ends the stream before the unit that it belongs to.</summary>
    string? WhyNot(in Arguments call) => null;

    /// <summary>
    /// Executes a command, whose request has <paramref name="size"/> bytes. A failure ends the stream, and its unit does not count
    /// as applied. A transaction can wait only at its first command.
    /// </summary>
    ApplyOutcome Apply(in Arguments call, int size);

    /// <summary>The commands of a transaction follow, up to <see cref="Applied"/>. Clients must see all of their changes or none.</summary>
    void BeginTransaction();

    /// <summary>A command of the transaction has ended the stream, or its first waits. The changes before it remain.</summary>
    void AbandonTransaction()
    {
    }

    /// <summary>A whole unit has been executed, or an annotation of a file has been read; these are its bytes.</summary>
    void Applied(ReadOnlySpan<byte> unit);
}

/// <summary>
/// Applies the stream of one link, or with <paramref name="isFile"/> that of an append-only file: there, each command begins with an
/// asterisk, and lines that begin with # are annotations.
/// </summary>
public sealed class StreamApplier(IStreamTarget target, bool isFile = false)
{
    private const string NoCommand = "a command does not begin with an asterisk";
    private static readonly RequestLimits Limits = new() { MaxBulkLength = 1L << 40 };
    private readonly RequestParser _parser = new();
    private readonly RequestParser _inner = new();
    private readonly InputBuffer _kept = new();
    private readonly InputBuffer _transaction = new();
    private (long Length, long Count) _zeros;
    private bool _busy;

    /// <summary>The number of received bytes that have not been applied yet.</summary>
    public long Pending => (long)_kept.Length + _transaction.Length;

    /// <summary>Why the stream cannot continue, or empty.</summary>
    public string Fault { get; private set; } = "";

    /// <summary>Whether the fault is in the bytes themselves, and not in what a command means.</summary>
    public bool IsDamaged { get; private set; }

    /// <summary>Processes the next bytes of the stream.</summary>
    public void Receive(ReadOnlySpan<byte> bytes)
    {
        // An argument that was cut off gets just its rest, so that the commands behind it need not be copied.
        long missing = _busy ? 0 : _parser.MissingBytes(_kept.Length);
        if (missing > 0 && missing < bytes.Length)
        {
            _kept.Append(bytes[..(int)missing]);
            bytes = bytes[(int)missing..];
            Resume();
        }

        if (_busy || _kept.Length > 0 || !target.MayApply)
        {
            _kept.Append(bytes, isRead: _busy);
            Resume();
            return;
        }

        int used = Consume(bytes);
        if (used < bytes.Length) _kept.Append(bytes[used..]);
    }

    /// <summary>Continues with the buffered bytes.</summary>
    public void Resume()
    {
        if (_busy || _kept.Length == 0) return;
        NativeBlock? read = _kept.Block;
        _kept.Consume(Consume(_kept.Waiting));
        GC.KeepAlive(read);
    }

    private int Consume(ReadOnlySpan<byte> bytes)
    {
        _busy = true;
        int total = 0;
        bool waits = false;
        while (target.MayApply && Fault.Length == 0)
        {
            ParseOutcome outcome = _parser.Parse(bytes, Limits);
            if (_parser.Count > 1) target.Foresee(_parser, bytes);
            int end = 0;
            int done = 0;
            for (; done < _parser.Count && target.MayApply && Fault.Length == 0; done++)
            {
                int next = _parser.EndOf(done);
                waits = !TryUnit(_parser.Request(done, bytes), bytes[end..next]);
                if (waits || Fault.Length > 0) break;
                end = next;
            }

            if (done == _parser.Count) _parser.Shift(end);
            else _parser.Reset();
            total += end;
            bytes = bytes[end..];
            if (waits) break;
            if (outcome == ParseOutcome.Malformed) Damage(_parser.Fault);
            if (outcome != ParseOutcome.NeedMore) continue;
            // Of a command that is cut off, at least the beginning is right.
            if (isFile && Fault.Length == 0 && bytes.Length > 0 && bytes[0] is not ((byte)'*' or (byte)'#')) Damage(NoCommand);
            break;
        }

        _busy = false;
        return total;
    }

    // False if the command stays the next one.
    private bool TryUnit(in Arguments call, ReadOnlySpan<byte> bytes)
    {
        // The primary sends empty lines between units to keep the connection alive. They do not count for the offset.
        bytes = bytes.TrimStart((byte)'\n');
        ReadOnlySpan<byte> name = call[0];
        if (isFile && (bytes[0] != '*' || bytes[^1] != '\n'))
        {
            if (bytes[0] == '#') Annotation(bytes);
            else Damage(bytes[0] == '*' ? "a command does not end with a line break" : NoCommand);
            return true;
        }

        if (isFile && HasOtherZeros(name, bytes))
        {
            Damage("a command has other bytes than were written");
        }
        else if (target.WhyNot(call) is { } reason)
        {
            Fault = reason;
        }
        else if (_transaction.Length > 0)
        {
            if (Is(name, "EXEC")) return TryTransaction(bytes);
            _transaction.Append(bytes);
        }
        else if (Is(name, "MULTI"))
        {
            _transaction.Append(bytes);
        }
        else
        {
            ApplyOutcome outcome = target.Apply(call, bytes.Length);
            if (outcome.IsApplied) target.Applied(bytes);
            else if (outcome.IsWaiting) return false;
            else Fault = outcome.Fault!;
        }

        return true;
    }

    private void Damage(string fault) => (Fault, IsDamaged) = (fault, true);

    private void Annotation(ReadOnlySpan<byte> line)
    {
        if (line.Contains((byte)0))
        {
            Damage("an annotation has zero bytes");
            return;
        }

        _zeros = AofNotes.ReadZeros(line);
        target.Applied(line);
    }

    /// <summary>
    /// Whether a command ends a unit that differs from its annotation. One of another length is not meant by it: the file was cut off after
    /// the annotation, and continued.
    /// </summary>
    private bool HasOtherZeros(ReadOnlySpan<byte> name, ReadOnlySpan<byte> command)
    {
        if (_zeros.Length == 0 || (_transaction.Length > 0 ? !Is(name, "EXEC") : Is(name, "MULTI"))) return false;
        (long length, long count) = _zeros;
        _zeros = default;
        return length == (long)_transaction.Length + command.Length
            && count != _transaction.Waiting.Count((byte)0) + command.Count((byte)0);
    }

    private bool TryTransaction(ReadOnlySpan<byte> exec)
    {
        ReadOnlySpan<byte> rest = _transaction.Waiting;
        bool isFirst = true;
        _inner.Reset();
        target.BeginTransaction();
        while (rest.Length > 0 && Fault.Length == 0)
        {
            ParseOutcome outcome = _inner.Parse(rest, Limits);
            Invariant.That(outcome != ParseOutcome.Malformed && _inner.Count > 0);
            int end = 0;
            for (int i = 0; i < _inner.Count && Fault.Length == 0; i++)
            {
                Arguments call = _inner.Request(i, rest);
                int size = _inner.EndOf(i) - end;
                end += size;
                if (Is(call[0], "MULTI")) continue;
                ApplyOutcome applied = target.Apply(call, size);
                if (applied.IsWaiting && isFirst)
                {
                    target.AbandonTransaction();
                    return false;
                }

                if (applied.FaultWithoutWait is { } fault) Fault = fault;
                isFirst = false;
            }

            _inner.Shift(end);
            rest = rest[end..];
        }

        _transaction.Append(exec);
        if (Fault.Length == 0) target.Applied(_transaction.Waiting);
        else target.AbandonTransaction();
        _transaction.Clear();
        return true;
    }

    private static bool Is(ReadOnlySpan<byte> argument, string name) => Ascii.EqualsIgnoreCase(argument, name);
}
