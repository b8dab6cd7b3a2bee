using System.Net;
using Hexad.Client;

namespace Hexad.Machines;

/// <summary>The option <c>--successor-of</c> of <c>hexad join</c>. See <see cref="Succession"/>.</summary>
internal static class SuccessorOption
{
    public static readonly Flag Flag =
        new(AdvisedFlags.SuccessorOf, "IP", "Takes over the copies of that machine, which then leaves the cluster");

    /// <summary>The predecessor on a command line; null if it has none.</summary>
    public static string? NamedIn(CommandLine line) => line.Value(Flag.Name) is not { } text ? null
        : IPAddress.TryParse(text, out IPAddress? address) ? $"{address}"
        : throw new MachineException($"{Flag.Name} needs the IP address of a machine, as 'hexad status' lists it.");

    /// <summary>Throws unless the cluster can do without the predecessor.</summary>
    public static void Check(Invitation invitation, string predecessor) =>
        Peers.Send(invitation.Services[0], invitation.Tls, Succession.Request, invitation.Secrets[MachineSecrets.ServiceKey], predecessor);
}
