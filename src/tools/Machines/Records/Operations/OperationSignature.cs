using System;
using System.Linq;
using System.Security.Cryptography;
using System.Text;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// Proves that the id, command and arguments of an operation come from a machine, and not from a client that may write its record.
/// There is one signature for each of two secrets that no node has. An ordinary rotation replaces only one, and a theft both.
/// </summary>
internal static class OperationSignature
{
    private const string Argument = "signature";

    private static readonly string[] Keys = [MachineSecrets.ServiceKey, MachineSecrets.Authority];

    public static Operation SignedBy(this Operation operation, MachineDirectory machine) =>
        operation.With((Argument, string.Join(' ', Keys.Select(name => Sign(operation, machine.Secret(name))))));

    public static void RequireSignature(this Operation operation, MachineDirectory machine)
    {
        string[] given = operation[Argument]?.Split(' ') ?? [];
        bool isSigned = Keys.SelectMany(machine.AcceptedSecrets)
            .Select(key => Sign(operation, key))
            .Any(expected => given.Any(signature => JoinToken.AreSameSecret(expected, signature)));
        if (!isSigned) throw new MachineException("The operation is not signed with the present secrets of the machines.");
    }

    private static string Sign(Operation operation, string key)
    {
        var signed = operation.Arguments.RemoveRange(
            [Argument, .. OperatorShell.Arguments, .. RestoreOrder.ProgressNames, CatchUpOrder.UsersDigestName]);
        string arguments = EntryFields.Encode([.. signed.Select(static it => (it.Key, (object?)it.Value))]);
        string heading = EntryFields.Encode(("id", operation.Id), ("command", string.Join('\0', operation.Command)));
        byte[] message = Encoding.UTF8.GetBytes($"operation {operation.Kind}\n{heading}\n{arguments}");
        return Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(key), message));
    }
}
