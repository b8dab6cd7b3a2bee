namespace Hexad.Core;

/// <summary>The first byte of a record that a shard stores of a transaction across shards. The numbers are a format of files.</summary>
public enum TransactionRecordKind
{
    SlotIntent = 1,
    Decision = 2,

    /// <summary>An intent that locks keys. Versions before 0.5.0 cannot read it.</summary>
    KeyIntent = 3,
}
