using System;
using System.Buffers.Text;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Hexad.Calls;
using Hexad.ChangeRules;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Wire;
using Hexad.Wire.Resp;

namespace Hexad.ChangeLog;

/// <summary>Reads pages of changes from this node's files, a few at a time.</summary>
internal sealed class PageScans(NodeState node, LogFiles files, LargeChanges large)
{
    public const string Topic = "changes.page";

    private const int MaxRunning = 4;

    // A reader of few slots gets a shorter page, and no long wait.
    private const long MaxScannedBytes = 16 << 20;

    private readonly Queue<IncomingRpc> _waiting = new();
    private readonly FieldWriter _message = new();
    private int _running;

    public int MaxEntryBytes { get; set; } = 1000 << 20;

    public void Add(IncomingRpc rpc)
    {
        _waiting.Enqueue(rpc);
        BeginNext();
    }

    private void BeginNext()
    {
        while (_running < MaxRunning && _waiting.TryDequeue(out IncomingRpc? rpc))
        {
            if (FetchRequest.Decode(rpc.Body) is { } request) Begin(rpc, request);
            else rpc.Fail(ChangeRead.Malformed);
        }
    }

    // Files may have come and gone since the survey.
    private void Begin(IncomingRpc rpc, FetchRequest request)
    {
        long stamp = request.Page.After.NextStamp;
        ReadPlan? plan = files.CoversOf(request.Era, stamp).GroupBy(static cover => cover.Run)
            .Select(run => ReadPlan.Of([.. run.Select(static cover => new Offer(0, cover))], request.Page.Slots, stamp))
            .Where(static plan => plan.Availability == Availability.Covered).MaxBy(static plan => plan.Through);
        if (plan is null || rpc.IsCancelled)
        {
            rpc.Refuse();
            return;
        }

        _running++;
        var page = new ChangePage<StoredChange>(request.Page with { Slots = plan.Sources[0].Slots }, !node.Options.IsSharded);
        page.EndAt(ChangePosition.EndOf(plan.Through));
        (Queue<LogFile> run, long offset) = files.Seek(plan.Sources[0].Run, stamp);
        new Scan(node, this, rpc, request, page, new Queue<string>(run.Select(files.PathOf))).Next(offset);
    }

    // An estimate: the rest of the files, by the reader's share of their slots.
    private long BytesBehind(FetchRequest request, ChangePosition end)
    {
        SlotRanges slots = request.Page.Slots, all = SlotRanges.Empty;
        Cover[] covers = [.. files.CoversOf(request.Era, end.NextStamp).Where(cover => cover.Through >= end.NextStamp)];
        if (Array.Find(covers, cover => cover.Slots.Overlaps(slots)) is not { } next) return 0;
        foreach (Cover cover in covers) all = all.With(cover.Slots);
        (Queue<LogFile> run, long offset) = files.Seek(next.Run, end.NextStamp);
        return Math.Max(0, run.Sum(static file => file.Bytes) - offset) * CountOf(all.Common(slots)) / CountOf(all);

        static int CountOf(SlotRanges slots) => slots.Ranges.Sum(static range => range.Last - range.First + 1);
    }

    private LargeChange Offer(string path, long offset, int length) => large.Offer(path, offset, length);

    // A change as a file has it.
    private readonly ref struct Found(CommandRow row, Arguments call, Label cause, ReadOnlySpan<byte> encoded, long offset)
    {
        public CommandRow Row => row;

        public Arguments Call { get; } = call;

        public Label Cause => cause;

        public ReadOnlySpan<byte> Encoded { get; } = encoded;

        public long Offset => offset;
    }

    private sealed class Scan(
        NodeState node, PageScans scans, IncomingRpc rpc, FetchRequest request, ChangePage<StoredChange> page, Queue<string> paths)
        : IScanTarget
    {
        private readonly CommandEncoder _entry = new();
        private readonly FieldWriter _record = new();
        private readonly ChangeStore _store = new();
        private string _path = "";

        // Null before the first mark: what precedes that is older than the page.
        private long? _marked;
        private long _partStamp, _closed, _scannedBytes, _offset;
        private (Label Kind, long Stamp) _removal;
        private int _database;
        private bool _isComplete;
        private string? _fault;

        public bool WantsMore => !_isComplete && _fault is null && !rpc.IsCancelled;

        public void Next(long offset) => new FileScan(node, _path = paths.Dequeue(), _offset = offset, long.MaxValue, this).Begin();

        public void TakeLine(ReadOnlySpan<byte> line)
        {
            if (LogNotes.MarkOfLine(line) is not { } mark) return;
            (_marked, _closed) = (mark.Stamp, mark.Closed);
            if (_scannedBytes > MaxScannedBytes && _closed >= request.Page.After.NextStamp) page.EndAt(ChangePosition.EndOf(_closed));
            _isComplete = page.IsCompleteAt(_closed);
        }

        public void TakeCommand(in Arguments call, ReadOnlySpan<byte> encoded, long offset)
        {
            if (_marked is not { } marked) return;
            (Label cause, long stamp) = _removal.Kind != Label.None ? _removal : (Label.None, _partStamp);
            _removal = default;
            CommandRow? row = node.Names.FindLogged(call);
            if (stamp <= 0) stamp = marked;
            if (row is null && page.Concerns(stamp)) _fault = UnknownAt(offset);
            else if (!LogNotes.IsChange(row)) TakeOther(row, call);
            else if (_database < node.Databases.VisibleCount && page.Concerns(stamp))
                TakeChange(new Found(row!, call, cause, encoded, offset), stamp);
        }

        public void Reach(long offset) => (_scannedBytes, _offset) = (_scannedBytes + offset - _offset, offset);

        public void End(string? fault)
        {
            if (fault is null && WantsMore && paths.Count > 0)
            {
                Next(offset: 0);
                return;
            }

            if (_isComplete) Respond();
            else rpc.Refuse($"TRYAGAIN A node cannot read its log of changes: {fault ?? _fault ?? "a file ends early"}");
            _store.Release();
            scans._running--;
            scans.BeginNext();
        }

        // Without the name, which may be a secret.
        private string UnknownAt(long offset) =>
            $"{_path} has an unknown command at byte {offset}. Start that node with the rename-command lines that it had when it wrote it";

        private void Respond()
        {
            IReadOnlyList<PlacedChange<StoredChange>> changes = page.Finish();
            bool isAll = request.Form != ChangeForm.Command || page.End == request.Page.End;
            long bytesBehind = isAll ? 0 : scans.BytesBehind(request, page.End);
            rpc.RespondAtOnce(PageMessage.Encode(scans._message, changes, _store, page.End, bytesBehind));
        }

        private void TakeOther(CommandRow? row, in Arguments call)
        {
            Label label = LogNotes.LabelOf(call, out long stamp);
            if (label == Label.Part) _partStamp = stamp;
            else if (label != Label.None) _removal = (label, stamp);
            else if (row?.Group == Group.Transactions) _partStamp = 0;
            else if (row?.Has(Traits.SelectsDatabase) == true && NumberText.TryInt64(call[1], out long index)) _database = (int)index;
        }

        private void TakeChange(in Found found, long stamp)
        {
            ChangePosition position;
            if (found.Row.Has(Traits.EmptiesDatabase | Traits.EmptiesAllDatabases))
            {
                foreach (int slot in page.FlushedSlots)
                    if (page.TryPlace(stamp, slot, out position)) Add(position, found, node.Options.IsSharded ? slot : null);
                return;
            }

            var keys = new CallKeys(found.Row, found.Call);
            if (page.TryPlace(stamp, keys.MoveNext() ? keys.SlotBy(node.KeySlots) : 0, out position)) Add(position, found, null);
        }

        private void Add(ChangePosition position, in Found found, int? flushedSlot)
        {
            if (request.Form != ChangeForm.Command)
            {
                WriteEntry(position, found.Row, found.Call, found.Cause, flushedSlot);
                Keep(position, _entry.Bytes, [], _entry.Length);
                return;
            }

            _entry.Clear();
            ReadOnlySpan<byte> command = node.Names.WithLoggedName(found.Encoded, found.Row, _entry);
            int length = command.Length;
            if (length <= LargeChanges.PartBytes)
            {
                Keep(position, LinkRecord.Head(_record, _database), command, _record.Length + length);
            }
            else if (node.Commands.Find(found.Call) is { } other && other != found.Row)
            {
                // A large change is fetched as the file has it.
                _fault = $"{_path} has a large write under the name of another command at byte {found.Offset}";
            }
            else
            {
                length = found.Encoded.Length;
                Keep(position, LinkRecord.Of(_record, _database, scans.Offer(_path, found.Offset, length)), [], length);
            }
        }

        private void Keep(ChangePosition position, ReadOnlySpan<byte> head, ReadOnlySpan<byte> rest, int bytes) =>
            page.Add(new PlacedChange<StoredChange>(position, _store.Add(head, rest), bytes));

        // The same in RESP2 and RESP3. Clients make a map of the fields, so no name is repeated.
        private void WriteEntry(ChangePosition position, CommandRow row, in Arguments call, Label cause, int? flushedSlot)
        {
            (int keyCount, int argumentCount, bool isCut) = FieldsOf(row, call);
            _entry.Clear();
            ChangeEntries.Begin(_entry, position, 3 + keyCount + argumentCount + (flushedSlot is null ? 0 : 1) + (isCut ? 1 : 0),
                cause switch { Label.Expired => "expired"u8, Label.Evicted => "evicted"u8, _ => "write"u8 });
            _entry.Add("db"u8);
            _entry.Add(_database);
            _entry.Add("command"u8);
            Span<byte> name = stackalloc byte[row.FullName.Length];
            _entry.Add(name[..Encoding.ASCII.GetBytes(row.FullName, name)]);
            if (flushedSlot is { } slot)
            {
                _entry.Add("slot"u8);
                _entry.Add(slot);
            }

            if (isCut) AddNumbered("truncated"u8, 0, "1"u8);
            int number = 0;
            for (var keys = new CallKeys(row, call); number < keyCount && keys.MoveNext();)
                AddNumbered("key"u8, number++ == 0 ? 0 : number, call[keys.Position]);
            for (int i = 1; i <= argumentCount; i++) AddNumbered("arg"u8, i, call[i]);
        }

        // An entry has to fit into a message between nodes, or no reader could pass it.
        private (int Keys, int Arguments, bool IsCut) FieldsOf(CommandRow row, in Arguments call)
        {
            const int FieldBytes = 40;
            long room = scans.MaxEntryBytes;
            int keyCount = 0;
            for (var keys = new CallKeys(row, call); keys.MoveNext(); keyCount++)
                if ((room -= FieldBytes + call[keys.Position].Length) < 0) return (keyCount, 0, true);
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
