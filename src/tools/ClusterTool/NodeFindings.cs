using System;
using Hexad.Client;

namespace Hexad.ClusterTool;

/// <summary>What <c>check</c>, <c>doctor</c> and <c>recover</c> all say about a node, in the same words.</summary>
internal static class NodeFindings
{
    /// <summary>Whether an error is that of a node whose script has run for longer than <c>busy-reply-threshold</c>.</summary>
    public static bool IsBusy(string? error) => error?.StartsWith("BUSY ", StringComparison.Ordinal) == true;

    /// <summary>A node has replied with that error.</summary>
    public static Finding Busy(string address) => new($"Node {address} runs a long script.", "It replies BUSY until that has ended.",
        "Wait, or send it SCRIPT KILL (for a function, FUNCTION KILL), which ends a script that has not written. The primary of a "
        + "durable shard gives way to a replica after cluster-durable-script-timeout.");

    /// <summary>A member has saved the data that it has given up.</summary>
    public static Finding Kept(string address, string path, CommandText commands)
    {
        string restore = commands.Tool($"restore {address} {Invocation.Word(path)} {commands.Option("only-missing")}");
        bool hasScript = path.Contains("kept-script-", StringComparison.Ordinal);
        string reason = path.Contains("kept-committed-", StringComparison.Ordinal)
            ? "That has acknowledged writes which the cluster has lost: a member was elected with old files, such as a copy of its own."
            : "That may have acknowledged writes which the cluster lacks.";
        return new Finding($"Node {address} has given up data, and keeps it in {path}.",
            reason + (hasScript ? " It also has a part of a script's writes." : ""),
            $"Copy its missing keys, on that machine: {restore}\n"
            + "Existing keys keep their values, and deleted ones come back. Then move the file out of that directory.");
    }
}
