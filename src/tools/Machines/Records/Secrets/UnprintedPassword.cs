using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>
/// The service puts a new password in use, but only the command prints it. So the command stores the number of its rotation in its
/// region beforehand, and removes that after printing. The record of the operation cannot serve, since it expires.
/// </summary>
/// <remarks>A rotation must work without a quorum, so no call here fails. Unrecorded work ends with its command anyway.</remarks>
internal static class UnprintedPassword
{
    private const string Entry = "unprinted-password";
    private const int TimeoutMs = 3000;

    public static void Mark(MachineDirectory machine, NodeSession node, RotationRequest request) =>
        Amend(machine, node, "SET", Entry, $"{request.Number}");

    public static void Clear(MachineDirectory machine, NodeSession node) => Amend(machine, node, "DEL", Entry);

    /// <summary>Whether any region has a mark. It does not count once a later command has written the password.</summary>
    public static bool IsMarked(MachineDirectory machine, NodeSession node, Ledger ledger)
    {
        if (ledger.Find(MachineSecrets.Password) is not { IsRotating: true, Version.Rotation: > 0 and var writer }) return false;
        Endpoint[] others = [.. KnownRegion.AllIn(node.Facts).SelectMany(static region => region.FirstNodes())];
        return QuickCalls.Ask(machine, others, TimeoutMs, ["CLUSTER", "FACTS", "GET", Entry]).Values
            .Select(static replies => replies[0].Find(Entry)?.Text)
            .Append(node.Known(Entry))
            .Any(mark => InfoFields.NumberIn(mark) >= writer);
    }

    private static void Amend(MachineDirectory machine, NodeSession node, params string[] clause) =>
        QuickCalls.Ask(machine, [node.Node], TimeoutMs, ["CLUSTER", "FACTS", "AMEND", .. clause]);
}
