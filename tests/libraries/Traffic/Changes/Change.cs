using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Traffic.Changes;

/// <summary>An entry of the stream of changes.</summary>
public sealed class Change
{
    private const long NumbersPerSlot = 1_000_000_000;

    private readonly Reply[] _fields;

    private Change((long, long) position, Reply[] fields) => (Position, _fields) = (position, fields);

    public (long Stamp, long Number) Position { get; }

    public IEnumerable<string> Keys => _fields.Chunk(2)
        .Where(static pair => pair[0].Text.StartsWith("key", StringComparison.Ordinal)).Select(static pair => pair[1].Text);

    internal bool IsProgress => this["event"] == "progress";

    internal long Slot => Position.Number / NumbersPerSlot;

    /// <summary>The value of a field; empty if it has none.</summary>
    public string this[string name]
    {
        get
        {
            for (int i = 0; i + 1 < _fields.Length; i += 2)
                if (_fields[i].Text == name) return _fields[i + 1].Text;
            return "";
        }
    }

    public override string ToString() => $"{Position.Stamp}-{Position.Number} {new Reply('*', "", _fields)}";

    internal static Change Of(Reply entry) => entry.Tuple(2)[0].Bulk.Split('-') is [var first, var second]
        && long.TryParse(first, out long stamp) && long.TryParse(second, out long number)
            ? new Change((stamp, number), entry.Elements[1].Elements) : throw entry.Unexpected("an entry of a stream");

    internal bool IsSame(Change other) => Position == other.Position && _fields.SequenceEqual(other._fields);
}
