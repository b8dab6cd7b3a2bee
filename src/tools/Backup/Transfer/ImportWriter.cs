using System;
using Hexad.ClusterTool;
using Hexad.Persistence.Rdb;

namespace Hexad.Backup;

/// <summary>An importing cluster as the target of a transfer. A key or a library that comes again replaces the earlier one.</summary>
internal sealed class ImportWriter(ImportTarget cluster) : ITransferTarget
{
    private static readonly byte[] Absolute = "ABSTTL"u8.ToArray(), Replace = "REPLACE"u8.ToArray();

    public void Put(SplitKey key, PayloadPart part)
    {
        var name = new SourceKey(key.Database, key.Name);
        byte[] deadline = SourceCommand.Word($"{key.DeadlineMs}");
        if (part.IsWhole && part.Bytes.Length <= ValueParts.WholeBytes)
        {
            cluster.Add(name.Command("RESTORE", deadline, part.Bytes.ToArray(), Absolute, Replace));
            return;
        }

        if (part.IsFirst) cluster.Add(name.Command("RESTORE-PART", SourceCommand.Word("BEGIN"), Replace));
        for (ReadOnlySpan<byte> rest = part.Bytes; !rest.IsEmpty;)
        {
            int length = Math.Min(rest.Length, ValueParts.WholeBytes);
            cluster.Add(name.Command("RESTORE-PART", [.. SourceCommand.Words($"ADD {part.RdbVersion}"), rest[..length].ToArray()]));
            rest = rest[length..];
        }

        if (part.IsLast) cluster.Add(name.Command("RESTORE-PART", SourceCommand.Word("END"), deadline, Absolute, Replace));
    }

    public void AddLibrary(byte[] code) => cluster.AddToAll(new SourceCommand(0, [.. SourceCommand.Words("FUNCTION LOAD REPLACE"), code]));

    public void AddDefinition(byte[][] command) => cluster.Add(0, new SourceCommand(0, command));

    public void Flush() => cluster.Flush();
}
