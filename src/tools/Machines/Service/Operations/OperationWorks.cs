using Hexad.Control;

namespace Hexad.Machines;

/// <summary>The work of each kind that has an <see cref="Operation"/> as its record.</summary>
internal static class OperationWorks
{
    /// <summary>Null if this release cannot run the kind.</summary>
    public static OperationWork? Of(OperationKind kind) => kind switch
    {
        _ => null,
    };
}
