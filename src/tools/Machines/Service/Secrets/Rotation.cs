// A secret is replaced in three rounds. Each reaches all machines that answer before the next begins, so these always accept each other.
//
//   round   used   also accepted
//   1       old    new, as "next"
//   2       new    old, as "former"
//   3       new
//
// A machine's own files show how far an interrupted rotation has come, and any machine can go on with it.
using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>Replaces secrets on running machines.</summary>
/// <param name="machine">This machine.</param>
/// <param name="share">Stores the files of one round of a secret on the machines, in the order of the dictionary.</param>
internal sealed class Rotation(MachineDirectory machine, Action<string, Func<OrderedDictionary<string, string>>> share)
{
    /// <summary>The secrets that no client knows. The service key is replaced first, since it gives access to the others.</summary>
    public static readonly string[] Internal = [MachineSecrets.ServiceKey, MachineSecrets.NodePassword, MachineSecrets.BusSecret];

    public Rotation(MachineDirectory machine, SecretChange change) : this(machine, change.Share)
    {
    }

    /// <summary>The value that the applications' password gets; null for a random one.</summary>
    public string? GivenPassword { get; init; }

    public static string NewValue(string name) => name == MachineSecrets.Authority
        ? CertificateAuthority.Create(Ambient.Time.GetUtcNow()).Pem.TrimEnd('\n') : Convert.ToHexStringLower(Ambient.RandomBytes(20));

    public static bool HasBegun(MachineDirectory machine, string name) => machine.AcceptedSecrets(name).Length > 1;

    public bool HasBegun(string name) => HasBegun(machine, name);

    /// <summary>Whether a rotation of the password has stopped before round 2, and so before it has printed the new one.</summary>
    public static bool AwaitsNewPassword(MachineDirectory machine) =>
        machine.FindSecret(MachineSecrets.Next(MachineSecrets.Password)) is { } next && next != machine.Secret(MachineSecrets.Password);

    /// <summary>Round 1.</summary>
    public void Offer(string name) =>
        share(name, () => HasBegun(name) ? new() { [MachineSecrets.Next(name)] = NewOf(name) } : FirstRound(name));

    /// <summary>Round 1 of a new rotation, in place of any that has begun.</summary>
    public void OfferFresh(string name) => share(name, () => FirstRound(name));

    /// <summary>Rounds 1 and 2.</summary>
    public void Switch(string name)
    {
        Offer(name);
        share(name, () => new()
        {
            [MachineSecrets.Former(name)] = machine.FindSecret(MachineSecrets.Former(name)) ?? machine.Secret(name),
            [name] = NewOf(name),
            [MachineSecrets.Next(name)] = "",
        });
    }

    /// <summary>Round 3, after what an interruption may have left of the others.</summary>
    public void Finish(string name)
    {
        if (HasBegun(name)) Switch(name);
        share(name, () => new() { [MachineSecrets.Former(name)] = "" });
    }

    private OrderedDictionary<string, string> FirstRound(string name) => new()
    {
        [MachineSecrets.Former(name)] = "",
        [MachineSecrets.Next(name)] = name == MachineSecrets.Password && GivenPassword is { } given
            && Array.IndexOf(machine.AcceptedSecrets(name), given) < 0 ? given : NewValue(name),
    };

    private string NewOf(string name) => machine.FindSecret(MachineSecrets.Next(name)) ?? machine.Secret(name);
}
