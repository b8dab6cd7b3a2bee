using System;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Wire;

namespace Hexad.ChangeRules;

/// <summary>
/// The file in which a node stores its copy of the cluster's facts. <paramref name="Owner"/> is the id of that node.
/// <paramref name="FiledGrants"/> is left out unless the cluster is, or was, a manually configured standby.
/// </summary>
public sealed record FactsFile(string Owner, ShardFacts Facts, SharedDocument Document, string FiledGrants)
{
    /// <summary>Follows the name of the node's cluster-config-file.</summary>
    public const string Suffix = ".facts";

    /// <summary>Null if the bytes are damaged.</summary>
    public static FactsFile? Decode(ReadOnlySpan<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        (string owner, var facts, var document) = (fields.Text(), ShardFacts.Read(ref fields), SharedDocument.Decode(fields.Bytes()));
        string filedGrants = bytes.Length - fields.Position > sizeof(long) ? fields.Text() : "";
        fields.Require(!fields.HasFailed && (long)Crc64.Of(bytes[..fields.Position]) == fields.Int64());
        return fields.IsComplete && document is not null ? new FactsFile(owner, facts, document, filedGrants) : null;
    }

    public byte[] Encode()
    {
        FieldWriter fields = Facts.Write(new FieldWriter().Text(Owner)).Bytes(Document.Encode());
        if (FiledGrants.Length > 0) fields.Text(FiledGrants);
        return fields.Int64((long)Crc64.Of(fields.ToArray())).ToArray();
    }
}
