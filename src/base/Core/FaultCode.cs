using System;

namespace Hexad.Core;

/// <summary>
/// Codes for faults that tools act on. Clients know these errors by the first word ERR, so the code is at the end of the text, in
/// brackets: <c>ERR Slot 5 belongs to a durable shard … [durable-shard]</c>.
/// </summary>
public static class FaultCode
{
    /// <summary>The slot or the node is of a durable shard, whose slots change only by its record.</summary>
    public const string DurableShard = "durable-shard";

    /// <summary>A replica of the target of a slot move could be elected without the keys.</summary>
    public const string ReplicaMissing = MigrationFault.ReplicaMissing;

    /// <summary>The cluster is not ready for the command, which may be repeated.</summary>
    public const string NotNow = "not-now";

    /// <summary>A change of the key groups would give stored keys another hash slot.</summary>
    public const string KeysExist = "keys-exist";

    /// <summary>The text with the code at its end.</summary>
    public static string Add(string text, string code) => $"{text} [{code}]";

    /// <summary>The code at the end of a text; empty if it has none.</summary>
    public static ReadOnlySpan<char> Of(ReadOnlySpan<char> text) =>
        text.EndsWith(']') && text.LastIndexOf(" [") is >= 0 and var start ? text[(start + " [".Length)..^1] : "";
}
