// Tells a machine that its cluster has removed it:
//
//   REMOVED machine-id "member-id ..." "removed-id ..." signature
//
// The signing key is derived from the machine's id and the service key, and the roster keeps it from the time of the removal. So the
// machine can check a notice after any rotation, while the keys that it took along count for no other machine after one. A notice has
// no secret, and so it can be sent to whatever listens at the address.
using System;
using System.Linq;
using System.Security.Cryptography;
using System.Text;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

internal enum NoticeOutcome
{
    /// <summary>The machine takes no more writes, and stops.</summary>
    Accepted,

    /// <summary>A machine with another id has the address.</summary>
    OtherMachine,

    /// <summary>The machine's side has had a rotation, a join or a removal of which the sender does not know.</summary>
    Disputed,
}

internal static class RemovalNotice
{
    public const string Request = "REMOVED";

    private const int SignatureBytes = 16;

    /// <summary>The key for a member. The present one stays if it comes from a machine that is a round ahead in a rotation.</summary>
    public static string KeyFor(MachineDirectory machine, string id, string? present = null) =>
        machine.FindSecret(MachineSecrets.Next(MachineSecrets.ServiceKey)) is { } next && present == Derive(next, id)
            ? present : Derive(machine.Secret(MachineSecrets.ServiceKey), id);

    public static string[] For(KnownMachine removed, Roster roster)
    {
        string memberIds = string.Join(' ', roster.Members.Select(static machine => machine.Id));
        string removedIds = string.Join(' ', roster.Removed.Select(static machine => machine.Id));
        return [Request, removed.Id, memberIds, removedIds, Sign(removed.NoticeKey, $"{memberIds}\n{removedIds}")];
    }

    /// <summary>Checks a notice, and retires this machine if it holds.</summary>
    public static string[] Answer(MachineDirectory machine, string id, string memberIds, string removedIds, string signature)
    {
        var identity = new MachineIdentity(machine);
        if (id != identity.Id) return [Codes.Of(NoticeOutcome.OtherMachine)];
        bool isSigned = machine.AcceptedSecrets(MachineSecrets.ServiceKey)
            .Any(secret => JoinToken.AreSameSecret(signature, Sign(Derive(secret, id), $"{memberIds}\n{removedIds}")));
        if (!isSigned || !identity.Roster.IsContinuedBy(memberIds.Split(' '), removedIds.Split(' ')))
            return [Codes.Of(NoticeOutcome.Disputed)];
        Retirement.Begin(machine);
        return [Codes.Of(NoticeOutcome.Accepted)];
    }

    private static string Derive(string serviceKey, string id) => Sign(serviceKey, $"removal of {id}");

    private static string Sign(string key, string text) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(text)).AsSpan(0, SignatureBytes));
}
