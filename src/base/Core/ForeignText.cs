// The modules of Hexad pass codes to each other: an enum, a field, the first word of a RESP error, or a FaultCode. This file reads the
// sentences that have none: those of Redis, which Hexad must send too.
using System;

namespace Hexad.Core;

/// <summary>An error that has no code of its own in RESP.</summary>
public enum KnownError
{
    Other,
    UnknownCommand,
    UnknownSubcommand,
    WrongArity,

    /// <summary>How servers before Redis 2.8 ask for a password.</summary>
    NotPermitted,
    ClusterDisabled,
    UnknownNode,
    SlotBusy,
    SetSlotOnReplica,

    /// <summary>MIGRATE has found the key on its target.</summary>
    KeyOnTarget,

    /// <summary>An index, an alias, a library or a function has the name.</summary>
    NameTaken,

    /// <summary>The slot or the node is of a durable shard, whose slots change only by its record.</summary>
    DurableShard,

    /// <summary>The target of a slot move has a replica that could be elected without the keys.</summary>
    ReplicaMissing,
}

/// <summary>The values of <c>error_code</c> in CLUSTER MIGRATION STATUS.</summary>
public static class MigrationFault
{
    /// <summary>The target cannot take the keys: it lacks memory or disk space, for example.</summary>
    public const string TargetUnfit = "target-unfit";

    /// <summary>A replica of the target could be elected without the keys.</summary>
    public const string ReplicaMissing = "replica-missing";

    /// <summary>No replica of the target keeps up.</summary>
    public const string ReplicasBehind = "replicas-behind";
}

/// <summary>Maps the messages of Redis to codes.</summary>
public static class ForeignText
{
    /// <summary>The end of the advice in an error of the kind <see cref="KnownError.ReplicaMissing"/>.</summary>
    public const string ForgetAdvice = "CLUSTER FORGET on all nodes.";

    private static readonly (string Beginning, KnownError Error)[] Errors =
    [
        ("unknown command", KnownError.UnknownCommand), ("unknown subcommand", KnownError.UnknownSubcommand),
        ("wrong number", KnownError.WrongArity), ("operation not permitted", KnownError.NotPermitted),
        ("This instance has cluster support disabled", KnownError.ClusterDisabled), ("Unknown node", KnownError.UnknownNode),
        ("Please use SETSLOT only with masters", KnownError.SetSlotOnReplica),
        ("Please use SETSLOT only with primaries", KnownError.SetSlotOnReplica),
    ];

    /// <summary>What an error reply means, with or without its leading minus.</summary>
    public static KnownError ErrorOf(ReadOnlySpan<char> reply)
    {
        if (reply.StartsWith('-')) reply = reply[1..];
        // MIGRATE quotes the error of its target.
        if (reply.Contains("BUSYKEY", StringComparison.Ordinal)) return KnownError.KeyOnTarget;
        // The errors of search have no first word ERR.
        if (reply.EndsWith("already exists") || reply.EndsWith("existing index name")) return KnownError.NameTaken;
        if (!reply.StartsWith("ERR ")) return KnownError.Other;
        reply = reply["ERR ".Length..];
        foreach ((string beginning, KnownError error) in Errors)
        {
            if (reply.StartsWith(beginning, StringComparison.OrdinalIgnoreCase)) return error;
        }

        return FaultCode.Of(reply) switch
        {
            FaultCode.ReplicaMissing => KnownError.ReplicaMissing,
            FaultCode.DurableShard => KnownError.DurableShard,
            _ when reply.EndsWith("is already busy") => KnownError.SlotBusy,
            _ => KnownError.Other,
        };
    }
}
