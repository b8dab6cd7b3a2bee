using System;

namespace Hexad.Client;

/// <summary>A key in a database.</summary>
public readonly record struct SourceKey(int Database, byte[] Name)
{
    public bool Equals(SourceKey other) => Database == other.Database && Name.AsSpan().SequenceEqual(other.Name);

    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.Add(Database);
        hash.AddBytes(Name);
        return hash.ToHashCode();
    }

    public override string ToString() => $"{QuotedText.Quote(Name)} in database {Database}";
}
