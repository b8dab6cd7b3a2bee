using System;
using Hexad.Commands;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Serving;
using Hexad.Wire.Resp;

namespace Hexad.Scripting;

/// <summary>Follows one script after the other on a single shard, and finds out how a sharded cluster would run it.</summary>
internal sealed class ShardingForecast(NodeState node, ShardObserver observer)
{
    private const int FirstKey = 3;

    // The number of a script's keys is not known in advance.
    private const int ArgumentsOfSample = 32;

    private readonly KeySlots _slots = node.KeySlots;
    private readonly KeyTrace _keys = new(node.KeySlots);
    private readonly KeyHashes _copied = new();
    private readonly RestartWork _work = new();
    private Course _course;
    private Strain _strain;
    private int _slot, _restartCount;
    private int? _commonSlot;
    private bool _isAlone, _canReachGroup, _isMeasured, _hasEffect;
    private CommandRow? _failedAt;

    private enum Course
    {
        InPlace,
        OnCopies,

        /// <summary>It would have failed, but not with a group for all its keys.</summary>
        NeedsGroup,

        Fails,
    }

    /// <summary>For a call whose declared keys have this slot, or none in common.</summary>
    public void Begin(ScriptRun run, in Arguments call, int slot, bool allowsCluster)
    {
        int keyCount = run.Arguments.Keys.Length;
        _course = !allowsCluster ? Course.Fails : slot < 0 && keyCount > 0 ? Course.OnCopies : Course.InPlace;
        (_slot, _restartCount, _commonSlot, _hasEffect, _strain, _failedAt) = (slot, 0, null, false, Strain.Apart, null);
        // A script in MULTI cannot start again, and so reaches a group only by its declared keys.
        (_isAlone, _canReachGroup) = (run.MayRestart, run.MayRestart || keyCount > 0);
        _isMeasured = observer.MaySample(run.Name, ArgumentsOfSample);
        _keys.Clear();
        _copied.Clear();
        _work.Clear();
        for (int i = 0; i < (_course == Course.InPlace ? Math.Min(keyCount, 1) : keyCount); i++)
        {
            ReadOnlySpan<byte> key = call[FirstKey + i];
            if (_course == Course.OnCopies) _copied.Add(key);
            // Libraries pass numbers and empty strings as keys. These count only if they are used.
            if (_course == Course.InPlace || key.ContainsAnyExceptInRange((byte)'0', (byte)'9')) _keys.Add(key, Measured(run));
        }
    }

    /// <summary>Takes the next call of the script.</summary>
    public void Take(ScriptRun run, CommandRow row, in Arguments call)
    {
        if (_course == Course.Fails) return;
        // A script cannot wait for the other shards, whatever its keys are.
        if (WaitsInExec.MustWait(row)) observer.Calls.Add(new FailingCall(KindOf(run), run.Name, row.FullName));
        if (!ScriptSlots.UsesKeys(row))
        {
            if (_course == Course.OnCopies && row.UsesAllKeys) Fail(Course.NeedsGroup, row);
        }
        else if (_course != Course.InPlace || ScriptSlots.Leaves(_slot, row, call, _slots))
        {
            _keys.Add(row, call, Measured(run));
            if (row.Keys.Length == 0 && !TryTracePattern(GroupedCalls.PatternOf(row, call))) Fail(Course.Fails, row);
            else if (_course != Course.NeedsGroup && !AllowsKeys(row, call))
                Fail(row.Has(Traits.NamesChannel) ? Course.Fails : Course.NeedsGroup, row);
        }
        else
        {
            _commonSlot ??= ScriptSlots.CommonSlot(null, row, call, _slots);
        }

        _hasEffect |= (row.Flags & (Flags.Write | Flags.MayReplicate)) != 0;
    }

    /// <summary>Reports the script, which has run for this long.</summary>
    public void End(ScriptRun run, long durationNs)
    {
        string kind = KindOf(run);
        if (_course is Course.NeedsGroup or Course.Fails)
        {
            bool isMendable = _course == Course.NeedsGroup && _canReachGroup && _keys.SpansSlots;
            observer.CountScript(kind, run.Name, isMendable ? _keys : null);
            if (isMendable) observer.List(GroupNeed.Required, run.Name, _keys, Strain.Undeclared);
            else observer.Calls.Add(new FailingCall(kind, run.Name, _failedAt?.FullName ?? ""));
        }
        else if (_course == Course.OnCopies)
        {
            bool isTooLong = durationNs > RestartWork.MaxRunMs * 1_000_000L;
            Strain strain = _strain | (observer.IsLarge(_keys.ValueBytes) ? Strain.Size : 0) | (isTooLong ? Strain.Duration : 0);
            if (_isMeasured) observer.NoteCost(run.Name, _keys, run.Session, weight: 1);
            bool isRefused = isTooLong || _keys.ValueBytes > observer.MaxBytes;
            if (_keys.SpansSlots) observer.List(isRefused ? GroupNeed.Required : GroupNeed.Useful, run.Name, _keys, strain);
            else if (isRefused && _restartCount > 0) observer.Calls.Add(new FailingCall(kind, run.Name));
        }
    }

    private static string KindOf(ScriptRun run) => run.IsFunction ? "the function" : "the script";

    private Database? Measured(ScriptRun run) => _isMeasured ? run.Session.Db : null;

    private void Fail(Course course, CommandRow row)
    {
        Invariant.That(course > _course);
        (_course, _failedAt) = (course, row);
    }

    // The prefix of a group must be shorter than the literal start of a pattern. So both stand for the keys that match.
    private bool TryTracePattern(ReadOnlySpan<byte> pattern)
    {
        ReadOnlySpan<byte> literal = pattern.IndexOfAny("*?[\\"u8) is >= 0 and var end ? pattern[..end] : pattern;
        bool hasSlot = !pattern.IsEmpty && _slots.TryOfPattern(pattern, out _);
        if (!hasSlot && literal.Length < 2) return false;
        _keys.Add(literal, measured: null);
        if (!hasSlot) _keys.Add(literal[..^1], measured: null);
        return true;
    }

    private bool AllowsKeys(CommandRow row, in Arguments call)
    {
        _commonSlot = ScriptSlots.CommonSlot(_commonSlot, row, call, _slots);
        if (_course == Course.InPlace && (!_isAlone || (_hasEffect && _slot != ScriptSlots.None))) return false;
        if (_course == Course.OnCopies && row.Has(Traits.NamesChannel)) return true;
        int copiedCount = _copied.Count;
        for (var keys = new CallKeys(row, call); keys.MoveNext();) _copied.Add(call[keys.Position]);
        if (_course == Course.OnCopies && !row.UsesAllKeys && _copied.Count == copiedCount) return true;
        _strain |= Strain.Restarts;
        if (_isAlone && _commonSlot is >= 0 and int slot)
        {
            (_course, _slot) = (Course.InPlace, slot);
            _copied.Clear();
            return true;
        }

        if (row.UsesAllKeys) return false;
        _course = Course.OnCopies;
        _work.AddRun(copiedCount, valueBytes: 0);
        return !_work.IsExcessive(_restartCount++, node.Options.ClusterTransactionMaxBytes);
    }
}
