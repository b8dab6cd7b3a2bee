using System;
using System.Globalization;

namespace Hexad.ChangeRules;

/// <summary>Names an unbroken history of changes. A later one is greater, and 0 is none.</summary>
public readonly record struct ChangeEra(long Value)
{
    public bool IsNone => Value == 0;

    public ChangeEra Next => new(Value + 1);

    public static implicit operator long(ChangeEra era) => era.Value;

    /// <summary>The era that a promotion begins. Each shard and the former source compute the same.</summary>
    public ChangeEra AfterPromotionAt(ChangeStamp stamp) => new(Math.Max(stamp.Value, Value + 1));

    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}
