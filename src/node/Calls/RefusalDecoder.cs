using System;
using Hexad.Cluster;

namespace Hexad.Calls;

/// <summary>Why a node has not run a command.</summary>
internal enum RefusalKind : byte
{
    /// <summary>Another attempt would be refused too, so the error is the reply.</summary>
    Final,

    /// <summary>The node does not have the slot, or has lost it while the command was blocked.</summary>
    NotOwner,

    /// <summary>The node is a replica.</summary>
    ReadOnly,

    /// <summary>The slot moves key by key, and the key is at the importing node.</summary>
    Ask,

    /// <summary>The state of the node ends by itself.</summary>
    Temporary,

    /// <summary>The node lacks the script that the command names.</summary>
    NoScript,

    /// <summary>The node wants a login.</summary>
    NeedsLogin,

    /// <summary>The node does not accept the login.</summary>
    BadLogin,
}

/// <summary>The one place that reads the texts of refusals: the error codes of the Redis protocol.</summary>
internal static class RefusalDecoder
{
    /// <summary>Decodes the code with which an error begins. Only for an error in place of a command: a script can return any.</summary>
    public static RefusalKind KindOf(string error) => CodeOf(error) switch
    {
        "MOVED" or "UNBLOCKED" => RefusalKind.NotOwner,
        "READONLY" => RefusalKind.ReadOnly,
        "ASK" => RefusalKind.Ask,
        "TRYAGAIN" or "CLUSTERDOWN" or "LOADING" or "MASTERDOWN" => RefusalKind.Temporary,
        "NOSCRIPT" => RefusalKind.NoScript,
        "NOAUTH" => RefusalKind.NeedsLogin,
        "WRONGPASS" or "NOPERM" => RefusalKind.BadLogin,
        _ => RefusalKind.Final,
    };

    /// <summary>An error without its code.</summary>
    public static string SentenceOf(string error) => error[CodeOf(error).Length..].TrimStart(' ');

    private static ReadOnlySpan<char> CodeOf(string error) => error.AsSpan(0, Math.Max(0, error.IndexOf(' ', StringComparison.Ordinal)));
}
