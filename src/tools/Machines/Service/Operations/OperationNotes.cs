using System.Collections.Generic;
using System.Linq;

using Hexad.Client;
using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Tells the nodes of the work that they cannot know, so that the dashboard lists it too.</summary>
internal static class OperationNotes
{
    /// <summary>Replaces the notes with this machine's own work and that of other regions.</summary>
    public static void Store(MachineDirectory machine, NodeSession node, IEnumerable<Operation> ofOtherRegions)
    {
        IEnumerable<Operation> operations = OperationObservation.OnMachine(machine).Concat(ofOtherRegions);
        string? notes = OperationNote.Encode(OperationNote.Of(operations, Ambient.UnixMs));
        string? stored = node.Facts.ReadCopy(OperationNote.Entry).GetValueOrDefault(OperationNote.Entry);
        if (stored != notes) node.Facts.TrySet(OperationNote.Entry, stored, notes);
    }
}
