using System;
using System.Buffers.Text;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.ChangeRules;
using Hexad.Commands;
using Hexad.Serving;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.ChangeLog;

/// <summary>A change as a file has it.</summary>
internal readonly ref struct FoundChange(CommandRow row, Arguments call, int database, Label cause, ReadOnlySpan<byte> encoded, long offset)
{
    public CommandRow Row => row;

    public Arguments Call { get; } = call;

    public int Database => database;

    public Label Cause => cause;

    public ReadOnlySpan<byte> Encoded { get; } = encoded;

    public long Offset => offset;
}

/// <summary>Gives changes their positions, and encodes those of a page in the form that the reader wants.</summary>
internal sealed class PageWriter(NodeState node, LargeChanges large, FetchRequest request, int maxEntryBytes, bool isSingleShard)
{
    private readonly CommandEncoder _entry = new();
    private readonly FieldWriter _record = new();

    // For each slot, the keys that its next write changes without naming them. A character is a byte.
    private readonly Dictionary<int, HashSet<string>> _linked = [];

    public ChangePage<StoredChange> Page { get; } = new(request.Page, isSingleShard);

    public ChangeStore Store { get; } = new();

    public long FirstStamp => request.Page.After.NextStamp;

    /// <summary>The file that has the next changes.</summary>
    public string Path { get; set; } = "";

    /// <summary>Why the page cannot be served, or null.</summary>
    public string? Fault { get; private set; }

    public void AddLinkedKey(ReadOnlySpan<byte> key, long stamp)
    {
        int slot = SlotOf(key, stamp);
        if (!_linked.TryGetValue(slot, out HashSet<string>? keys)) _linked[slot] = keys = [];
        keys.Add(Encoding.Latin1.GetString(key));
    }

    public void ForgetLinkedKeys() => _linked.Clear();

    public void Take(in FoundChange found, long stamp)
    {
        ChangePosition position;
        if (found.Row.Has(Traits.EmptiesDatabase | Traits.EmptiesAllDatabases))
        {
            foreach (int slot in Page.FlushedSlots)
                if (Page.TryPlace(stamp, slot, out position)) Add(position, found, isSingleShard ? null : slot);
            return;
        }

        var keys = new CallKeys(found.Row, found.Call);
        int own = keys.MoveNext() ? SlotOf(found.Call[keys.Position], stamp) : 0;
        HashSet<string>? linked = null;
        if (_linked.Count > 0 && found.Cause == Label.None) _linked.Remove(own, out linked);
        if (Page.TryPlace(stamp, own, out position)) Add(position, found, flushedSlot: null, linked);
    }

    private int SlotOf(ReadOnlySpan<byte> key, long stamp)
    {
        if (isSingleShard) return 0;
        if (node.KeySlots.OfLogged(key, stamp) is { } slot) return slot.Value;
        Fault = "the key groups are being changed";
        return 0;
    }

    private void Add(ChangePosition position, in FoundChange found, int? flushedSlot, HashSet<string>? linked = null)
    {
        if (request.Form != ChangeForm.Command)
        {
            WriteEntry(position, found, flushedSlot, linked);
            Keep(position, _entry.Bytes, [], _entry.Length);
            return;
        }

        _entry.Clear();
        ReadOnlySpan<byte> command = node.Names.WithLoggedName(found.Encoded, found.Row, _entry);
        int length = command.Length;
        if (length <= LargeChanges.PartBytes)
        {
            Keep(position, LinkRecord.Head(_record, found.Database), command, _record.Length + length);
        }
        else if (node.Commands.Find(found.Call) is { } other && other != found.Row)
        {
            // A large change is fetched as the file has it.
            Fault = $"{Path} has a large write under the name of another command at byte {found.Offset}";
        }
        else
        {
            length = found.Encoded.Length;
            Keep(position, LinkRecord.Of(_record, found.Database, large.Offer(Path, found.Offset, length)), [], length);
        }
    }

    private void Keep(ChangePosition position, ReadOnlySpan<byte> head, ReadOnlySpan<byte> rest, int bytes) =>
        Page.Add(new PlacedChange<StoredChange>(position, Store.Add(head, rest), bytes));

    // The same in RESP2 and RESP3. Clients make a map of the fields, so no name is repeated.
    private void WriteEntry(ChangePosition position, in FoundChange found, int? flushedSlot, HashSet<string>? linked)
    {
        (CommandRow row, Label cause) = (found.Row, found.Cause);
        Arguments call = found.Call;
        for (var keys = new CallKeys(row, call); linked is not null && keys.MoveNext();)
            linked.Remove(Encoding.Latin1.GetString(call[keys.Position]));
        (int keyCount, int argumentCount, bool isCut) = FieldsOf(row, call, ref linked);
        int other = OtherDatabaseOf(row, call), optionalCount = (flushedSlot is null ? 0 : 1) + (isCut ? 1 : 0) + (other > 0 ? 1 : 0);
        _entry.Clear();
        ChangeEntries.Begin(_entry, position, 3 + keyCount + (linked?.Count ?? 0) + argumentCount + optionalCount,
            LogNotes.IsBarrier(call) ? "key-groups"u8
            : cause switch { Label.Expired => "expired"u8, Label.Evicted => "evicted"u8, _ => "write"u8 });
        _entry.Add("db"u8);
        _entry.Add(found.Database);
        _entry.Add("command"u8);
        Span<byte> name = stackalloc byte[row.FullName.Length];
        _entry.Add(name[..Encoding.ASCII.GetBytes(row.FullName, name)]);
        if (flushedSlot is { } slot)
        {
            _entry.Add("slot"u8);
            _entry.Add(slot);
        }

        if (other > 0) AddNumbered("db"u8, 2, call[other]);
        if (isCut) AddNumbered("truncated"u8, 0, "1"u8);
        int number = 0;
        for (var keys = new CallKeys(row, call); number < keyCount && keys.MoveNext();)
            AddNumbered("key"u8, number++ == 0 ? 0 : number, call[keys.Position]);
        foreach (string key in linked?.Order(StringComparer.Ordinal) ?? Enumerable.Empty<string>())
            AddNumbered("key"u8, ++number, Encoding.Latin1.GetBytes(key));
        for (int i = 1; i <= argumentCount; i++) AddNumbered("arg"u8, i, call[i]);
    }

    // The argument with the database into which MOVE or COPY writes, or 0.
    private static int OtherDatabaseOf(CommandRow row, in Arguments call)
    {
        int at = row.Has(Traits.WritesOtherDatabase) ? 2 : 0;
        for (int i = 3; row.Has(Traits.MayWriteOtherDatabase) && i < call.Count - 1; i++)
            if (Ascii.EqualsIgnoreCase(call[i], "DB"u8)) at = ++i;
        return at;
    }

    // An entry has to fit into a message between nodes, or no reader could pass it.
    private (int Keys, int Arguments, bool IsCut) FieldsOf(CommandRow row, in Arguments call, ref HashSet<string>? linked)
    {
        const int FieldBytes = 40;
        long room = maxEntryBytes;
        int keyCount = 0;
        (HashSet<string>? wanted, linked) = (linked, null);
        for (var keys = new CallKeys(row, call); keys.MoveNext(); keyCount++)
            if ((room -= FieldBytes + call[keys.Position].Length) < 0) return (keyCount, 0, true);
        if ((room -= wanted?.Sum(static key => (long)FieldBytes + key.Length) ?? 0) < 0) return (keyCount, 0, true);
        linked = wanted;
        if (request.Form != ChangeForm.EntryWithArguments) return (keyCount, 0, false);
        for (int i = 1; i < call.Count; i++) room -= FieldBytes + call[i].Length;
        return room < 0 ? (keyCount, 0, true) : (keyCount, call.Count - 1, false);
    }

    private void AddNumbered(ReadOnlySpan<byte> name, int number, ReadOnlySpan<byte> value)
    {
        Span<byte> field = stackalloc byte[16];
        name.CopyTo(field);
        int digits = 0;
        if (number > 0) Utf8Formatter.TryFormat(number, field[name.Length..], out digits);
        _entry.Add(field[..(name.Length + digits)]);
        _entry.Add(value);
    }
}

/// <summary>The entries of the stream.</summary>
internal static class ChangeEntries
{
    /// <summary>Writes the id and the first of its fields.</summary>
    public static void Begin(CommandEncoder entry, ChangePosition position, int fieldCount, ReadOnlySpan<byte> eventName)
    {
        Span<byte> id = stackalloc byte[48];
        Utf8Formatter.TryFormat(position.Stamp, id, out int first);
        id[first] = (byte)'-';
        Utf8Formatter.TryFormat(position.Number, id[(first + 1)..], out int second);
        entry.Begin(2);
        entry.Add(id[..(first + 1 + second)]);
        entry.Begin(2 * fieldCount);
        entry.Add("event"u8);
        entry.Add(eventName);
    }

    /// <summary>The entry that says that a stamp is complete.</summary>
    public static byte[] Progress(ChangePosition position)
    {
        var entry = new CommandEncoder();
        Begin(entry, position, fieldCount: 1, "progress"u8);
        return entry.Bytes.ToArray();
    }
}
