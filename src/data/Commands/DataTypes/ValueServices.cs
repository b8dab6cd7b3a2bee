using Hexad.Keyspace;
using Hexad.Options;

namespace Hexad.Commands;

/// <summary>What it takes to build and change values: the memory of the databases, and the limits of the encodings.</summary>
public class ValueServices(Databases databases, NodeOptions options)
{
    public Databases Databases { get; } = databases;

    public NodeOptions Options { get; } = options;
}
