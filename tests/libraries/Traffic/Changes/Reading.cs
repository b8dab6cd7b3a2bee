// What a reader has got since it began with "$".
//
//   each entry      positions grow; what is read again is the same, for any key, at any node; no write comes twice or after its refusal
//   each progress   each write is whole, and the sum over the accounts is unchanged
//   in the end      each key's changes are in the order of the writers' replies, without a hole
//   an audit        each acknowledged write has come, and the pushes are exactly the end of each list
using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Core;
using Hexad.Histories;

namespace Hexad.Traffic.Changes;

/// <summary>The changes from one cut on, without a gap.</summary>
public sealed partial class Reading
{
    internal static readonly (int First, int Last) AllSlots = (0, SlotIndex.Count - 1);

    private readonly ChangeTraffic _traffic;
    private readonly long _beganUs;
    private readonly List<Change> _changes = [];
    private readonly Dictionary<string, List<Write>> _writesOf;
    private readonly Dictionary<Write, (long Stamp, List<string> Keys)> _parts = [];
    private readonly HashSet<Write> _incomplete = [];
    private readonly Dictionary<string, long> _counts = [];
    private readonly Dictionary<Write, string> _replaced = [];
    private string? _expiring;
    private long _sum, _completeStamp;

    internal Reading(ChangeTraffic traffic, string stream, (long Stamp, long Number) cut, long nowUs)
    {
        (_traffic, Stream, Position, FirstStamp, _beganUs) = (traffic, stream, cut, cut.Stamp + 1, nowUs);
        _writesOf = traffic.Lists.Concat(traffic.Counters).ToDictionary(static key => key, static _ => new List<Write>());
    }

    public long FirstStamp { get; }

    /// <summary>The furthest that the reader has come.</summary>
    public (long Stamp, long Number) Position { get; private set; }

    /// <summary>Those of all keys, without progress entries.</summary>
    public IReadOnlyList<Change> Changes => _changes;

    internal string Stream { get; }

    /// <summary>The index of the first change to which the reader may go back.</summary>
    internal int Oldest { get; set; }

    /// <summary>The acknowledged write of the present audit to all lists, or null.</summary>
    internal Write? Audit { get; set; }

    internal bool HasAudit => IsWhole(Audit) && _completeStamp >= _parts[Audit!].Stamp;

    /// <summary>Takes the reply to a read of some slots after a position.</summary>
    internal void Take((long Stamp, long Number) after, (int First, int Last) slots, Change[] entries)
    {
        bool IsWanted(Change change) => change.Slot >= slots.First && change.Slot <= slots.Last;
        int next = _changes.FindLastIndex(change => change.Position.CompareTo(after) <= 0) + 1;
        foreach (Change entry in entries)
        {
            while (next < _changes.Count && !IsWanted(_changes[next])) next++;
            Change? known = next < _changes.Count && _changes[next].Position.CompareTo(entry.Position) <= 0 ? _changes[next++] : null;
            bool isNew = entry.Position.CompareTo(Position) > 0;
            if (entry.Position.CompareTo(after) <= 0) Broken($"{entry} follows the position {after}");
            else if (known is null ? !isNew && !entry.IsProgress : !known.IsSame(entry))
                Broken($"After {after} comes {entry}, where the reader has had {known?.ToString() ?? "nothing"}");
            else if (isNew && slots == AllSlots) Add(entry);
            (after, next) = (entry.Position, isNew ? _changes.Count : next);
        }
    }

    /// <summary>Compares the changes so far with the replies of the writers.</summary>
    internal void CheckOrder()
    {
        foreach ((string key, List<Write> writes) in _writesOf)
        {
            // How many writes the key had before the first that was read.
            (Write Write, long Before)[] replied = [.. writes.Index().Where(static each => each.Item.Outcome == Outcome.Acknowledged)
                .Select(each => (each.Item, each.Item.Counts[each.Item.Keys.ToList().IndexOf(key)] - each.Index))];
            int odd = Array.FindIndex(replied, each => each.Before != replied[0].Before);
            if (odd > 0) Broken($"The reader has other changes of {key} between {replied[odd - 1].Write} and {replied[odd].Write}");
        }

        if (_parts.Keys.FirstOrDefault(static write => write.Outcome == Outcome.Refused) is { } refused) Broken($"{refused} has come");
        foreach ((Write write, string id) in _replaced.Where(static each => each.Key.Replaced is { } id && id != each.Value))
            Broken($"{write} has replaced \"{write.Replaced}\" in {_traffic.Expiring}, but the reader had \"{id}\" there");
    }

    /// <summary>Ends an audit whose write has come.</summary>
    internal void CheckAudit()
    {
        (Write last, Audit) = (Audit!, null);
        CheckOrder();
        foreach ((string key, string[] list) in last.Keys.Zip(last.Before))
        {
            string[] read = [.. _writesOf[key].TakeWhile(write => write != last).Select(static write => write.Id)];
            if (!list.AsSpan().EndsWith(read))
                Broken($"{key} ends with {string.Join(' ', list.TakeLast(read.Length))}, but the reader has {string.Join(' ', read)}");
        }

        bool IsDue(Write write) => write.SentUs > _beganUs && write.AcknowledgedUs < last.SentUs && write.Keys.Count > 0;
        if (_traffic.Writes.FirstOrDefault(write => IsDue(write) && !IsWhole(write)) is { } missing) Broken($"The reader lacks {missing}");
    }

    // A script with keys in several slots is served as RESTORE, whose payload has a short string as it is.
    [GeneratedRegex(@"(w\d+):(\d+)")]
    private static partial Regex Counted();

    private bool IsWhole(Write? write) => write is not null && _parts.ContainsKey(write) && !_incomplete.Contains(write);

    private void Add(Change change)
    {
        (Position, _completeStamp) = (change.Position, change.Position.Stamp - (change.IsProgress ? 0 : 1));
        if (change.IsProgress)
        {
            if (_incomplete.Count > 0) Broken($"The cut at {Position} has only a part of {_incomplete.First()}");
            else if (_sum != 0) Broken($"The cut at {Position} changes the sum over the accounts by {_sum}");
            return;
        }

        _changes.Add(change);
        (string command, string key, string value) = (change["command"], change["key"], change["arg2"]);
        if (key == _traffic.Expiring)
        {
            if (command == "set" && _expiring is not null && _traffic.Find(value) is { } write) _replaced[write] = _expiring;
            _expiring = command == "set" ? value : "";
        }
        else if (_traffic.Accounts.Contains(key) && long.TryParse(value, out long amount)) _sum += command == "incrby" ? amount : -amount;
        else if (_traffic.Lists.Contains(key)) AddPart(change, key, value);
        else if (_traffic.Counters.Contains(key))
        {
            foreach ((int i, string counter) in change.Keys.Index())
                AddCount(change, counter, Counted().Match(change[command == "mset" ? $"arg{2 * i + 2}" : "arg3"]));
        }
    }

    private void AddCount(Change change, string key, Match value)
    {
        long count = value.Success ? long.Parse(value.Groups[2].ValueSpan) : 0;
        if (_counts.TryGetValue(key, out long before) && count != before + 1) Broken($"{change} follows the count {before}");
        _counts[key] = count;
        AddPart(change, key, value.Groups[1].Value);
    }

    private void AddPart(Change change, string key, string id)
    {
        if (_traffic.Find(id) is not { } write || !write.Keys.Contains(key))
        {
            Broken($"Nobody has written {change}");
            return;
        }

        if (!_parts.TryGetValue(write, out (long Stamp, List<string> Keys) seen)) _parts.Add(write, seen = (Position.Stamp, []));
        if (seen.Keys.Contains(key)) Broken($"{write} comes twice for {key}, now at {Position}");
        else if (seen.Stamp != Position.Stamp) Broken($"{write} has parts with the stamps {seen.Stamp} and {Position.Stamp}");
        seen.Keys.Add(key);
        _writesOf[key].Add(write);
        if (seen.Keys.Count < write.Keys.Count) _incomplete.Add(write);
        else _incomplete.Remove(write);
    }

    private void Broken(string text) => _traffic.Violations.Add(text);
}
