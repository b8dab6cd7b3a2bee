using Hexad.Calls;

namespace Hexad.Web;

/// <summary>Why a node has sent no newer report: a code, by which the page decides, and a sentence, which it shows.</summary>
public sealed record PeerFault(string Code, string Text)
{
    /// <summary>Whether it has refused because it runs a long script.</summary>
    public bool IsBusy { get; private init; }

    /// <summary>It has sent one.</summary>
    public static PeerFault None { get; } = new("", "");

    /// <summary>The node may be dead.</summary>
    public static PeerFault Silent(string text) => new("silent", text);

    /// <summary>The node lives, and replies with an error.</summary>
    public static PeerFault Refused(string text) => new("refused", text);

    /// <summary>The node lives, and replies with something other than a report.</summary>
    public static PeerFault Unreadable(string text) => new("unreadable", text);

    /// <summary>The fault of an RPC that has brought no report.</summary>
    internal static PeerFault Of(CallFault fault, string error) =>
        fault is CallFault.None or CallFault.Error ? Refused(error.Split(' ', 2)[^1]) with { IsBusy = error.Split(' ')[0] == "BUSY" }
        : Silent(error.Split(' ', 2)[^1]);
}
