using System;

namespace Hexad.Backup;

/// <summary>Why an import cannot go on as it is.</summary>
internal enum ImportFault
{
    /// <summary>The command ends.</summary>
    Fatal,

    /// <summary>A write cannot be repeated. A new copy has its result.</summary>
    FailedWrite,

    /// <summary>A shard has lost writes, or another command has taken it over.</summary>
    Stale,
}

/// <summary>The message is for the operator.</summary>
internal sealed class ImportException(string message, ImportFault fault = ImportFault.Fatal) : Exception(message)
{
    public ImportFault Fault => fault;

    /// <summary>Whether the source has refused a read, so that the cluster and the streams are as before.</summary>
    public bool IsReplyOfSource { get; init; }
}
