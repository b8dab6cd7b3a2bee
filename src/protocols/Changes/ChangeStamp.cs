using System;
using System.Globalization;

namespace Hexad.ChangeRules;

/// <summary>A time of a <see cref="StampClock"/>. It reads as a number, and no other number, era or offset passes for it.</summary>
public readonly record struct ChangeStamp(long Value) : IComparable<ChangeStamp>
{
    /// <summary>Before all changes: what a slot has without its copy.</summary>
    public static ChangeStamp None => default;

    /// <summary>After all changes.</summary>
    public static ChangeStamp End => new(long.MaxValue);

    public bool IsNone => Value == 0;

    public ChangeStamp Previous => new(Value - 1);

    public static implicit operator long(ChangeStamp stamp) => stamp.Value;

    public static bool operator <(ChangeStamp a, ChangeStamp b) => a.Value < b.Value;
    public static bool operator >(ChangeStamp a, ChangeStamp b) => a.Value > b.Value;
    public static bool operator <=(ChangeStamp a, ChangeStamp b) => a.Value <= b.Value;
    public static bool operator >=(ChangeStamp a, ChangeStamp b) => a.Value >= b.Value;

    public static ChangeStamp Min(ChangeStamp a, ChangeStamp b) => a < b ? a : b;

    public static ChangeStamp Max(ChangeStamp a, ChangeStamp b) => a > b ? a : b;

    public int CompareTo(ChangeStamp other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}
