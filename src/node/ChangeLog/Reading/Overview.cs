// What INFO says about the history and its readers in the whole cluster.
//
//   each node, each second ── what its files cover, the readers that it knows ──▶ the owner of slot 0
//                          ◀── the extent of the history, all readers ───────────
//
// So the number of messages is linear, and a new owner of that slot knows all within a second.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Calls;
using Hexad.ChangeRules;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Wire;

namespace Hexad.ChangeLog;

/// <summary>The extent of a history, in stamps.</summary>
/// <param name="Missing">The last one before the history.</param>
/// <param name="Ending">The last one that is about to be deleted.</param>
/// <param name="Newest">The last one that is closed.</param>
internal readonly record struct Extent(long Missing, long Ending, long Newest);

internal sealed class Overview
{
    private const string Topic = "changes.overview";
    private const int ExchangeMs = 1_000, SilentMs = 10_000, BackupIdleMs = 120_000, ListedReaders = 16;

    private static readonly SlotRanges AllSlots = SlotRanges.Between(0, SlotIndex.Count - 1);

    private readonly NodeState _node;
    private readonly CallsModule _calls;
    private readonly ShardMarks _marks;
    private readonly LogFiles _files;
    private readonly Func<LogSettings> _served;
    private readonly Dictionary<NodeId, (Report Report, MonotonicMs At)> _reports = [];
    private PendingRpc? _exchange;
    private MonotonicMs _exchangeAt, _sumAt;
    private Extent? _heard;
    private Extent _sum;
    private long _era;

    public Overview(NodeState node, CallsModule calls, ShardMarks marks, LogFiles files, Func<LogSettings> served)
    {
        (_node, _calls, _marks, _files, _served, Readers) = (node, calls, marks, files, served, new Readers(node));
        calls.Handle(Topic, Answer);
    }

    public Readers Readers { get; }

    private LogSettings Settings => _served();

    public void Upkeep()
    {
        FollowEra();
        if (_era == 0 || _node.Now.Monotonic < _exchangeAt) return;
        _exchangeAt = _node.Now.Monotonic + ExchangeMs;
        Readers.Prune();
        if (_exchange is not null || (_marks.State.IsOn && !_files.IsIndexed)) return;
        _exchange = _calls.RequestFromSlot(0, new RpcRequest(Topic, Own().Encode()) { IsTriedOnce = true }, response =>
        {
            // The next exchange mends one that has failed.
            _exchange = null;
            if (response.Error is not null || Report.Decode(response.Body) is not { } report || report.Era != _era) return;
            // A new owner of slot 0 may have heard only from spares.
            if (report.Extent != default) _heard = report.Extent;
            Readers.Merge(report.Readers);
        });
    }

    /// <summary>Adds the lines to INFO. <paramref name="stamp"/> is the present one.</summary>
    public void AddInfo(InfoText text, long stamp)
    {
        FollowEra();
        if (!_marks.State.IsOn && _heard is null) return;
        Extent own = Own().Extent, extent = _heard ?? own;
        long missing = Math.Max(extent.Missing, Settings.Purged), newest = Math.Max(missing, Math.Max(extent.Newest, own.Newest));
        var safe = ChangePosition.EndOf(Math.Max(missing, extent.Ending));
        Reader[] readers = [.. Readers.WithRegistered(_era).OrderBy(static reader => reader.Position)];
        long LagOf(Reader reader) => Math.Max(0, newest - reader.Position.Stamp);
        long IdleOf(Reader reader) => Math.Max(0, _node.Now.Wall.Value - reader.ReadAtMs);
        void AddSlowest(string name, Reader? reader)
        {
            if (reader is null) return;
            text.Line($"changes_{name}_position", $"{reader.Position}");
            text.Line($"changes_{name}_lag_ms", LagOf(reader));
            text.Line($"changes_{name}_idle_ms", IdleOf(reader));
        }

        text.Line("changes_oldest_position", $"{ChangePosition.EndOf(missing)}");
        text.Line("changes_newest_position", $"{ChangePosition.EndOf(newest)}");
        text.Line("changes_history_ms", Math.Max(0, stamp - missing));
        text.Line("changes_safe_position", $"{safe}");
        text.Line("changes_readers", readers.Length);
        text.Line("changes_readers_at_risk", readers.Count(reader => reader.Position < safe));
        Reader? backup = readers.Where(static reader => reader.Kind == ReaderKind.Backup).MaxBy(static reader => reader.ReadAtMs);
        AddSlowest("slowest", readers.FirstOrDefault());
        AddSlowest("backup", backup);
        Reader? standby = SlowestStandby(readers);
        AddSlowest("standby", standby);
        if (standby is not null)
        {
            Reader[] shards = Array.FindAll(readers, it => (it.Kind, it.Name) == (standby.Kind, standby.Name));
            text.Line("changes_standby_lag_bytes", shards.Sum(static it => it.BytesBehind));
            text.Line("changes_standby_slots", shards.Sum(static it => it.Slots.ToSet().Count));
        }

        List<string> warnings = [];
        if (readers is [var slowest, ..] && slowest.Position < safe) warnings.Add("reader-at-risk");
        if (backup is null || IdleOf(backup) > BackupIdleMs) warnings.Add("no-backup");
        text.Line("changes_warnings", string.Join(',', warnings));
        foreach ((int index, Reader it) in readers.Take(ListedReaders).Index())
        {
            text.Line($"changes_reader{index}", $"kind={it.Kind.ToString().ToLowerInvariant()},position={it.Position},lag_ms={LagOf(it)},"
                + $"idle_ms={IdleOf(it)},at_risk={(it.Position < safe ? 1 : 0)},name={it.Name}");
        }
    }

    /// <summary>Forgets what belongs to another era.</summary>
    public void FollowEra()
    {
        if (_era == Settings.Era) return;
        (_era, _heard, _sumAt) = (Settings.Era, null, default);
        _reports.Clear();
        Readers.Clear();
    }

    // A standby that was reset or promoted leaves its records behind, which must not hide its successor.
    private static Reader? SlowestStandby(Reader[] byPosition)
    {
        Reader[] all = Array.FindAll(byPosition, static reader => reader.Kind == ReaderKind.Standby);
        long lastMs = all.Length == 0 ? 0 : all.Max(static reader => reader.ReadAtMs);
        HashSet<string> present = [.. all.Where(reader => lastMs - reader.ReadAtMs < SilentMs).Select(static reader => reader.Name)];
        return Array.Find(all, reader => present.Contains(reader.Name));
    }

    private static long MissingOf(IEnumerable<Cover> covers, SlotRanges slots) =>
        ReadPlan.Oldest([.. covers.Select(static cover => new Offer(0, cover))], slots).Stamp;

    private Report Own()
    {
        if (!_marks.State.IsOn) return new Report(_era, default, [], [.. Readers.All]);
        Cover[] covers = [.. _files.CoversOf(_era, from: 0)];
        long missing = Math.Max(MissingOf(covers, _marks.State.Held), covers.Length == 0 ? _marks.Last.Written : 0);
        return new Report(_era, new Extent(missing, _files.EndingStamp(Settings), _marks.Last.Closed), covers, [.. Readers.All]);
    }

    private void Answer(IncomingRpc rpc)
    {
        FollowEra();
        if (Report.Decode(rpc.Body) is not { } report || report.Era != _era)
        {
            rpc.Fail("ERR The report is about another log of changes");
            return;
        }

        // What a node adds to the picture, such as a deleted file, counts at once.
        if (_reports.GetValueOrDefault(rpc.From.Id).Report?.Extent.Missing != report.Extent.Missing) _sumAt = default;
        _reports[rpc.From.Id] = (report with { Readers = [] }, _node.Now.Monotonic);
        Readers.Merge(report.Readers);
        if (_node.Now.Monotonic >= _sumAt) Sum();
        _sum = _sum with { Newest = Math.Max(_sum.Newest, report.Extent.Newest) };
        rpc.RespondAtOnce(new Report(_era, _sum, [], [.. Readers.All]).Encode());
    }

    private void Sum()
    {
        _sumAt = _node.Now.Monotonic + ExchangeMs;
        foreach ((NodeId id, (Report _, MonotonicMs at)) in _reports)
            if (_node.Now.Monotonic - at > SilentMs) _reports.Remove(id);
        Report[] all = [.. _reports.Values.Select(static it => it.Report)];
        long missing = MissingOf(all.SelectMany(static report => report.Covers), AllSlots);
        _sum = new Extent(
            missing > 0 ? missing : all.Max(static it => it.Extent.Missing),
            all.Max(static it => it.Extent.Ending), all.Max(static it => it.Extent.Newest));
    }

    private sealed record Report(long Era, Extent Extent, IReadOnlyList<Cover> Covers, IReadOnlyList<Reader> Readers)
    {
        public static Report? Decode(ReadOnlySpan<byte> bytes)
        {
            var fields = new FieldReader(bytes);
            List<Reader> readers = [];
            Survey? survey = Survey.Decode(fields.Bytes());
            var extent = new Extent(fields.Stamp(), fields.Stamp(), fields.Stamp());
            for (int count = fields.Count(); count > 0; count--)
            {
                (var kind, string name) = ((ReaderKind)fields.UpTo((int)ReaderKind.Standby), fields.Text());
                fields.Require(name.Length <= ChangeLog.Readers.MaxNameLength && !name.AsSpan().ContainsAnyExceptInRange('!', '~'));
                readers.Add(new Reader(kind, name, fields.Ranges(), fields.Place(), fields.Stamp(), fields.Stamp())
                {
                    BytesBehind = fields.Stamp(),
                });
            }

            return fields.IsComplete && survey is not null ? new Report(survey.Era, extent, survey.Covers, readers) : null;
        }

        public byte[] Encode()
        {
            FieldWriter fields = new FieldWriter().Bytes(new Survey(Era, 0, 0, IsIndexed: true, Covers).Encode())
                .Number(Extent.Missing).Number(Extent.Ending).Number(Extent.Newest).Number(Readers.Count);
            foreach (Reader it in Readers)
            {
                fields.Number((int)it.Kind).Text(it.Name).Text($"{it.Slots}").Place(it.Position).Number(it.ReadAtMs).Number(it.KeptMs)
                    .Number(it.BytesBehind);
            }

            return fields.ToArray();
        }
    }
}
