using System;
using System.Collections.Generic;
using System.Linq;

using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Derives the address beside each <see cref="MachineRef"/> from the roster, in records of any kind.</summary>
/// <param name="roster">Has the addresses.</param>
/// <param name="moved">The present address for a stored one, where the record has no id of a member.</param>
internal sealed class AddressCopies(Roster roster, Func<string, string> moved)
{
    // An entry may be a list of records.
    private const string Separator = "\n\n";

    /// <summary>The entries with the present addresses.</summary>
    public Dictionary<string, string> Update(IReadOnlyDictionary<string, string> entries) => entries.ToDictionary(
        static entry => entry.Key,
        entry => string.Join(Separator, entry.Value.Split(Separator).Select(record => Update(record, FieldsWithoutId(entry.Key)))));

    // Release 0.8.0 has stored these with an address alone. A new record has an id, and needs no row.
    private static string[] FieldsWithoutId(string entry) => entry switch
    {
        BackupAssignment.Entry => ["machine"],
        ImportGoal.Entry => ["machine", "home"],
        FailedCheck.Entry or PastFailures.Entry => ["place"],
        _ => entry.StartsWith(Operation.EntryPrefix, StringComparison.Ordinal) ? ["owner"] : [],
    };

    private static int IndexOf(string field, List<string> lines) =>
        lines.FindIndex(line => line.StartsWith($"{field} ", StringComparison.Ordinal));

    private string Update(string record, string[] fieldsWithoutId)
    {
        List<string> lines = [.. record.Split('\n')];
        Dictionary<string, string> ids = new EntryFields(record).Under(MachineRef.Prefix);
        foreach (string field in fieldsWithoutId.Union(ids.Keys)) Update(lines, field, MachineRef.Parse(ids.GetValueOrDefault(field)));
        return string.Join('\n', lines);
    }

    private void Update(List<string> lines, string field, MachineRef? noted)
    {
        int index = IndexOf(field, lines);
        if (index < 0) return;
        int start = lines[index].LastIndexOf(' ') + 1;
        string stored = Uri.UnescapeDataString(lines[index][start..]);
        KnownMachine? member = noted?.Address == stored ? roster.FindMember(noted.Id) : null;
        string address = member?.Address ?? moved(stored);
        if (address != stored) lines[index] = lines[index][..start] + address;
        if (noted is null || (noted.Address == stored && address == stored)) return;

        // An id that no longer counts has to go, or it would count again if the field's machine got its address.
        int idIndex = IndexOf(MachineRef.Prefix + field, lines);
        if (member is null) lines.RemoveAt(idIndex);
        else lines[idIndex] = $"{MachineRef.Prefix}{field} {new MachineRef(member.Id, address)}";
    }
}
