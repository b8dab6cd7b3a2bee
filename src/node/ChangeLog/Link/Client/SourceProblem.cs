using System;
using System.Linq;
using Hexad.Core;
using Hexad.Serving.Seam;

namespace Hexad.ChangeLog;

/// <summary>Why a request to the source has failed.</summary>
public enum SourceFault
{
    /// <summary>No connection, or a silent one.</summary>
    Unreachable,

    /// <summary>A node answers, but cannot serve the request now.</summary>
    Unavailable,

    /// <summary>The file with the password cannot be used.</summary>
    Secret,

    /// <summary>The source refuses the login, or the user lacks a right.</summary>
    Login,

    Certificate,

    /// <summary>The two sides have no version of the link in common.</summary>
    Version,

    NoLog,
    OtherIdentity,
    OtherEra,
    ChangesLost,

    /// <summary>The peer does not speak the protocol.</summary>
    Malformed,
}

/// <summary>A fault, and one line for an operator that says what to do.</summary>
public sealed record SourceProblem(SourceFault Fault, string Text)
{
    private const int MaxQuotedLength = 300;
    private const string NeedsCopy = "Promote this standby if it has the only copy, or else reset it and let it follow again";

    /// <summary>Whether trying again cannot help: the standby needs a new copy.</summary>
    public bool IsFinal => Fault is SourceFault.OtherEra or SourceFault.ChangesLost;

    internal static SourceProblem Malformed(Endpoint source) => new(SourceFault.Malformed,
        $"{source} has sent something that is no reply of a source. Check that it is the source's primary-port, and standby-tls");

    internal static SourceProblem OtherVersion(Endpoint source) => new(SourceFault.Version,
        $"{source} does not have version {LinkProtocol.Version} of the link to a standby. Upgrade the side with the older release");

    internal static SourceProblem Silent(Endpoint source, int ms) =>
        new(SourceFault.Unreachable, $"{source} has not answered for {ms / 1000} seconds. Check the source, and the network to it");

    internal static SourceProblem OfLink(Endpoint source, LinkFault fault) => fault == LinkFault.Tls
        ? new SourceProblem(SourceFault.Certificate, $"TLS with {source} has failed, and this node's log has the reason. The source's " +
            $"certificate needs the name {source.Address}, and each side has to trust the authority of the other's")
        : new SourceProblem(SourceFault.Unreachable, fault == LinkFault.BadAddress
            ? $"No address is known for {source}, or this node cannot use it. Check the name"
            : $"{source}: {fault.Text()}. Check the source, the network to it, and that standby-tls fits its port");

    /// <summary>Null if it is the source that a standby follows.</summary>
    internal static SourceProblem? OfPin(Endpoint source, SourcePin found, SourcePin pin, NodeAdvice advice) =>
        found.Era != 0 && found.Identity != pin.Identity
            ? new SourceProblem(SourceFault.OtherIdentity, $"{source} is another cluster than this standby's source, or its log of " +
                $"changes was switched off and on. Check the address. If that is right: {NeedsCopy}")
            : found.Era != pin.Era ? OfEra(source, found.Era, advice) : null;

    /// <summary>A server that does not know AUTH repeats its arguments, so nothing of this reply is quoted.</summary>
    internal static SourceProblem OfLogin(Endpoint source, string error) => error.StartsWith("ERR max number", StringComparison.Ordinal)
        ? new SourceProblem(SourceFault.Unavailable, $"{source} has too many clients. Raise maxclients there")
        : TlsRefusal.Matches(error) ? RequiresTls(source)
        : new SourceProblem(SourceFault.Login, $"{source} refuses the login. Check standby-user and standby-password-file, and that " +
            "all nodes of the source have that user");

    internal static SourceProblem OfError(Endpoint source, string error, NodeAdvice advice) => error.Split(' ') switch
    {
        ["NOAUTH" or "DENIED", ..] =>
            new SourceProblem(SourceFault.Login, $"{source} needs a login. Set standby-user and standby-password-file"),
        ["NOPERM", ..] =>
            new SourceProblem(SourceFault.Login, $"The user may not read the changes of {source}. Give it %R~* +xchanges on all nodes"),
        [LinkProtocol.OtherVersion, ..] or ["ERR", "unknown", "command", ..] => OtherVersion(source),
        [LinkProtocol.OtherEra, var text] when long.TryParse(text, out long era) => OfEra(source, era, advice),
        [LinkProtocol.NoLog, ..] => OfEra(source, 0, advice),
        ["CHANGESLOST", ..] => new SourceProblem(SourceFault.ChangesLost,
            $"{source} no longer has the next changes for this standby. Let it keep more history. {NeedsCopy}"),
        _ when TlsRefusal.Matches(error) => RequiresTls(source),
        _ when error.StartsWith(ChangeCommands.NoStream, StringComparison.Ordinal) => OfEra(source, 0, advice),
        _ => new SourceProblem(SourceFault.Unavailable, $"{source} cannot serve the standby now. Check the source: {Quoted(error)}"),
    };

    internal static SourceProblem OfFence(Endpoint source, string error) => error.StartsWith("NOPERM ", StringComparison.Ordinal)
        ? new SourceProblem(SourceFault.Login, $"The user may not seal {source}. Give it +cluster|fence on all nodes")
        : new SourceProblem(SourceFault.Unavailable, $"{source} refuses CLUSTER FENCE: {Quoted(error)}");

    private static SourceProblem RequiresTls(Endpoint source) =>
        new(SourceFault.Unreachable, $"{source} requires TLS. Set standby-tls yes");

    private static SourceProblem OfEra(Endpoint source, long era, NodeAdvice advice) => era == 0
        ? new SourceProblem(SourceFault.NoLog, $"{source} has no log of changes. Switch it on with {advice.LogChanges}")
        : new SourceProblem(SourceFault.OtherEra, $"The stream of {source} is {StreamCall.NameOf(era)} now, after a takeover, a restore " +
            $"or a promotion, and may lack changes that this standby has. {NeedsCopy}");

    private static string Quoted(string text) =>
        string.Concat(text.Take(MaxQuotedLength).Select(static c => c is < ' ' or > '~' ? '?' : c));
}
