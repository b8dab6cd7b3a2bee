using Hexad.Keyspace;
using Hexad.Options;

namespace Hexad.Commands;

/// <summary>What it takes to build and change values: the memory of the databases, and the limits of the encodings.</summary>
public class ValueServices
{
    public ValueServices(Databases databases, NodeOptions options)
    {
        Databases = databases;
        Options = options;
        foreach (DataType row in DataTypes.All)
        {
            if (row.NewStructure(this) is { } structure) databases.Collections.Register(row.Type, structure);
        }
    }

    public Databases Databases { get; }

    public NodeOptions Options { get; }

    // Commands run between the parts of a file, and RESTORE is one of them.
    internal LoadState OfFile { get; } = new();

    internal LoadState OfPayload { get; } = new();
}
