using System;
using System.Linq;
using Hexad.Client;

namespace Hexad.Machines;

internal enum SetupPhase
{
    Starting,

    /// <summary>There are fewer than three machines.</summary>
    Waiting,
    Forming,

    /// <summary>The cluster has accepted the machine, and its manager has yet to meet the nodes.</summary>
    Joining,

    /// <summary>The last attempt has failed, and another follows.</summary>
    Failing,
    Member,
}

/// <summary>A phase, with a sentence for operators and clients.</summary>
internal sealed record SetupState(SetupPhase Phase, string Text)
{
    public static readonly SetupState Member = new(SetupPhase.Member, "The cluster is set up.");

    /// <summary>How far the copy of a backup or of a source has come; null if that is unknown.</summary>
    public string? Figures { get; init; }

    /// <summary>Asks the service of this machine.</summary>
    public static SetupState Of(MachineDirectory machine) => Parse(Peers.CallOwn(machine, "STATE"));

    public static SetupState Parse(string[] reply) =>
        reply is [var word, var text, ..] && Enum.TryParse(word, out SetupPhase phase) && Enum.IsDefined(phase)
            ? new SetupState(phase, text) { Figures = reply.ElementAtOrDefault(2) }
            : throw new MachineException("A machine of another version has an unknown state.");

    public string[] Encode() => Figures is null ? [$"{Phase}", Text] : [$"{Phase}", Text, Figures];
}
