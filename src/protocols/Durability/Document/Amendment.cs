using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Wire;

namespace Hexad.Durability;

/// <summary>A compare-and-set on the <see cref="SharedDocument"/>. Null means an absent entry. Without values, it only reads.</summary>
public sealed class Amendment
{
    public Dictionary<string, string?> Values { get; init; } = [];

    /// <summary>The values that some entries must have. The progress of readers changes the version, but none of these.</summary>
    public Dictionary<string, string?> IfValues { get; init; } = [];

    /// <summary>The version that the document must have, or null for any.</summary>
    public DocumentVersion? IfVersion { get; init; }

    public static Amendment? Decode(ReadOnlySpan<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        var amendment = new Amendment
        {
            Values = Read(ref fields),
            IfValues = Read(ref fields),
            IfVersion = fields.Flag() ? DocumentVersion.Read(ref fields) : null,
        };
        return fields.IsComplete ? amendment : null;
    }

    public bool Fits(SharedDocument document) =>
        (IfVersion ?? document.Version) == document.Version && IfValues.All(entry => document[entry.Key] == entry.Value);

    public byte[] Encode()
    {
        FieldWriter fields = Write(Write(new FieldWriter(), Values), IfValues).Flag(IfVersion is not null);
        return (IfVersion?.Write(fields) ?? fields).ToArray();
    }

    private static Dictionary<string, string?> Read(ref FieldReader fields)
    {
        Dictionary<string, string?> values = [];
        for (int count = fields.Count(); count > 0; count--) values[fields.Text()] = fields.Flag() ? fields.Text() : null;
        return values;
    }

    private static FieldWriter Write(FieldWriter fields, Dictionary<string, string?> values)
    {
        fields.Number(values.Count);
        foreach ((string name, string? value) in values)
        {
            fields.Text(name).Flag(value is not null);
            if (value is not null) fields.Text(value);
        }

        return fields;
    }
}
