using System.Collections.Generic;

using Hexad.Control;

namespace Hexad.Machines;

/// <summary>Reads operations with the silence of their workers, for code that asks whether they are abandoned.</summary>
internal static class OperationReads
{
    /// <summary>See <see cref="NodeSession.KnownEntries"/>.</summary>
    public static List<Operation> KnownOperations(this NodeSession node) => node.OperationsIn(node.KnownEntries(Operation.EntryPrefix));

    public static List<Operation> OperationsIn(this NodeSession node, IReadOnlyDictionary<string, string> entries)
    {
        List<Operation> operations = Operation.AllIn(entries);
        return operations.Exists(static it => it.IsActive) ? operations.ConvertAll(node.KnownSilences().AddTo) : operations;
    }

    public static Silences KnownSilences(this NodeSession node) => new(new InfoFields(node.KnownInfo("facts")));
}
