namespace Hexad.Core;

/// <summary>The first byte of a record that a shard stores of a transaction across shards. The numbers are a format of files.</summary>
public enum TransactionRecordKind
{
    /// <summary>An intent of release 0.4.0, which locks whole slots. It is only read.</summary>
    SlotIntent = 1,
    Decision = 2,

    KeyIntent = 3,
}
