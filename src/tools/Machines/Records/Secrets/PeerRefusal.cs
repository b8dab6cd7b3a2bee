using System.Collections.Generic;
using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Why the other machines refuse the key of this one. The service stores the reason for the verbs.</summary>
internal static class PeerRefusal
{
    /// <summary>Keeps the reason why other machines refuse this one, for <c>status</c>.</summary>
    public static void Note(MachineDirectory machine, List<Contact> contacts)
    {
        if (RefusalIn(contacts) is { } reason) GeneratedFile.Write(RefusalFile(machine), reason);
        else if (Files.Exists(RefusalFile(machine))) MachineDirectory.Delete(RefusalFile(machine));
    }

    /// <summary>Null unless the other machines refuse this one.</summary>
    public static string? RefusalOf(MachineDirectory machine) => GeneratedFile.Read(RefusalFile(machine));

    public static Remedy Advice(string address, CommandText commands) =>
        $"run 'hexad token {AdvisedFlags.TokenFor} {address}' on another machine of its cluster, "
        + $"and then on {address}, which keeps its data: "
        + (commands.ForMachine("mend", "secrets", "--token", Placeholder.Token) with { Machine = address });

    public static string? RefusalIn(List<Contact> contacts)
    {
        Contact[] refusing = [.. contacts.Where(static contact => contact.State is ContactState.Refused or ContactState.Stranger)];
        int reachedCount = contacts.Count(static contact => contact.State == ContactState.Reached);
        // A single stranger is itself the one that is shut out.
        return refusing.Length > reachedCount && refusing is not [{ State: ContactState.Stranger }] ? refusing[0].Reason : null;
    }

    private static string RefusalFile(MachineDirectory machine) => machine.PathOf("refused");
}
