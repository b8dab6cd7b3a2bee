using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;

namespace Hexad.Transfer;

/// <summary>
/// What a server has beyond the data of an export. In a rollback, these are the keys that clients have deleted since the cut-over.
/// An exact export deletes just what it has found and reported here.
/// </summary>
internal sealed class TargetSurplus(TargetServer server, bool isToBeDeleted) : IDisposable
{
    private const int ScanKeys = 1000;

    private readonly KeySet _keys = new();

    /// <summary>A scan can count a key twice.</summary>
    public KeyTally Keys { get; } = new();

    /// <summary>Why the keys are not known; null if they are.</summary>
    public string? ScanRefusal { get; private set; }

    public SortedSet<string> Libraries { get; } = new(StringComparer.Ordinal);

    /// <summary>All search indexes of the target, if the export replaces these.</summary>
    public List<byte[]> Indexes { get; } = [];

    public void Find(ExportContents contents)
    {
        foreach (TargetPrimary primary in server.Primaries)
        {
            foreach (int database in InfoText.Databases(primary.ReadInfo())) ScanRefusal ??= Scan(primary, database, contents);
            Libraries.UnionWith(primary.Call("FUNCTION LIST").Elements.Select(static library => library.Find("library_name")!.Text));
        }

        Libraries.ExceptWith(contents.Libraries.Keys);
        if (isToBeDeleted && server.Primaries[0].TrySelect(0))
            Indexes.AddRange(server.Primaries[0].Call("FT._LIST").Elements.Select(static name => name.Bytes));
    }

    /// <summary>The first command of the deletion that the target would refuse, with the reason; null if there is none.</summary>
    public string? FindRefusal() => server.Primaries.SelectMany(primary =>
        from command in CommandsFor(primary)
        let reason = primary.RefusalOf(command)
        where reason is not null
        select $"{primary.Address} refuses {new SourceCommand(0, command).Name}: {reason}").FirstOrDefault();

    // Dropping a TEMPORARY index deletes its keys, so that comes before any are written.
    public void Delete()
    {
        TargetPrimary first = server.Primaries[0];
        if (Indexes.Count > 0 && !first.TrySelect(0)) throw new ImportException($"{first.Address} refuses SELECT.");
        foreach (byte[] index in Indexes) Require(first, first.Call("FT.DROPINDEX", index));
        foreach (TargetPrimary primary in server.Primaries)
        {
            foreach (Reply library in primary.Call("FUNCTION LIST").Elements.Select(static it => it.Find("library_name")!))
                if (Libraries.Contains(library.Text)) Require(primary, primary.Call("FUNCTION DELETE", library.Bytes));
        }

        foreach (SourceKey key in _keys.Read()) server.OwnerOf(key.Name).Begin("UNLINK"u8, key, otherArguments: 0);
        server.Flush();
    }

    public void Dispose() => _keys.Dispose();

    private static void Require(TargetPrimary primary, Reply reply)
    {
        if (reply.IsError) throw new ImportException($"{primary.Address} refuses a deletion: {reply.Text.TrimEnd('.')}.");
    }

    private IEnumerable<byte[][]> CommandsFor(TargetPrimary primary)
    {
        foreach (SourceKey key in Keys.Examples.Where(key => server.OwnerOf(key.Name) == primary))
            yield return key.Command("UNLINK").Arguments;
        foreach (string name in Libraries.Take(1)) yield return SourceCommand.Words($"FUNCTION DELETE {name}");
        foreach (byte[] index in Indexes.Take(1)) yield return [SourceCommand.Word("FT.DROPINDEX"), index];
    }

    // Returns the reason if the server refuses.
    private string? Scan(TargetPrimary primary, int database, ExportContents contents)
    {
        if (!primary.TrySelect(database)) return $"{primary.Address} refuses SELECT {database}";
        for (string? cursor = null; cursor != "0";)
        {
            Reply page = primary.Call($"SCAN {cursor ?? "0"} COUNT {ScanKeys}");
            if (page.Elements is not [var next, var names]) return $"{primary.Address} refuses SCAN: {page.Text.TrimEnd('.', ' ')}";
            cursor = next.Text;
            foreach (SourceKey key in names.Elements.Select(name => new SourceKey(database, name.Bytes)))
            {
                // No client can reach a key that a primary has outside its slots.
                if (contents.Exports(key) || server.OwnerOf(key.Name) != primary) continue;
                Keys.Add(key);
                if (isToBeDeleted) _keys.Add(key);
            }
        }

        return null;
    }
}
