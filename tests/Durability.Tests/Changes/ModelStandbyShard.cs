using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.ChangeRules;

namespace Hexad.Durability.Tests.Changes;

/// <summary>A shard whose primary runs the real <see cref="StandbyShard"/>. The value of a key is the list of its writes.</summary>
internal sealed class ModelStandbyShard
{
    private readonly List<Unit> _stream = [];
    private readonly StandbyRule _disabled;
    private List<Action<List<int>[]>> _writes = [];
    private int _committed;

    public ModelStandbyShard(StandbyRule disabled) => (_disabled, Rules) = (disabled, new StandbyShard(State, Append, disabled));

    public StandbyState State { get; private set; } = new();

    /// <summary>What every successor has.</summary>
    public StandbyState Committed { get; } = new();

    public StandbyShard Rules { get; private set; }

    /// <summary>For each key, the numbers of its writes.</summary>
    public List<int>[] Keys { get; private set; } = NoKeys();

    /// <summary>The last unit of its stream, or null.</summary>
    public Unit? Last => _stream.LastOrDefault();

    /// <summary>Changes keys, in one unit with the next records.</summary>
    public void Write(Action<List<int>[]> write)
    {
        write(Keys);
        _writes.Add(write);
    }

    public void Append(IReadOnlyList<StandbyRecord> records)
    {
        _stream.Add(new Unit([.. records.Select(ThroughBytes)], _writes));
        _writes = [];
        foreach (StandbyRecord record in records) State.Apply(record);
    }

    public void Commit(int count)
    {
        for (; count > 0 && _committed < _stream.Count; count--)
        {
            _stream[_committed].Fate = Fate.Committed;
            Array.ForEach(_stream[_committed++].Records, Committed.Apply);
        }
    }

    /// <summary>The successor has some units beyond the committed ones, and may have got the others in a snapshot.</summary>
    public void FailOver(int keptCount, bool hasFullCopy)
    {
        int length = Math.Min(_stream.Count, _committed + keptCount);
        foreach (Unit unit in _stream.Skip(length)) unit.Fate = Fate.Lost;
        _stream.RemoveRange(length, _stream.Count - length);
        (State, Keys) = (new StandbyState(), NoKeys());
        IEnumerable<StandbyRecord> records = hasFullCopy
            ? Committed.Snapshot().Select(ThroughBytes).Concat(_stream.Skip(_committed).SelectMany(static unit => unit.Records))
            : _stream.SelectMany(static unit => unit.Records);
        foreach (StandbyRecord record in records) State.Apply(record);
        foreach (Action<List<int>[]> write in _stream.SelectMany(static unit => unit.Writes)) write(Keys);
        Rules = new StandbyShard(State, Append, _disabled);
    }

    /// <summary>The successor lacks committed units. <see cref="Committed"/> means nothing afterwards.</summary>
    public void TakeOver(int lostCount)
    {
        _committed = Math.Max(0, _committed - lostCount);
        FailOver(keptCount: 0, hasFullCopy: false);
    }

    private static List<int>[] NoKeys() => [.. Enumerable.Range(0, 2 * ChangeWorld.Slots).Select(static _ => new List<int>())];

    private static StandbyRecord ThroughBytes(StandbyRecord record) => StandbyRecord.Decode(record.Encode().ToArray())!;

    /// <summary>What joins the stream whole or not at all.</summary>
    internal sealed class Unit(StandbyRecord[] records, List<Action<List<int>[]>> writes)
    {
        public StandbyRecord[] Records => records;

        public List<Action<List<int>[]>> Writes => writes;

        public Fate Fate { get; set; }
    }
}
