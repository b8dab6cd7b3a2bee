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
    private const int ScanKeys = 1000, RandomNameBytes = 16;

    private readonly KeySet _keys = new();

    /// <summary>A scan can count a key twice.</summary>
    public KeyTally Keys { get; } = new();

    /// <summary>Why it may have missed keys; null if it has not.</summary>
    public string? Gap { get; private set; }

    public SortedSet<string> Libraries { get; } = new(StringComparer.Ordinal);

    /// <summary>All search indexes of the target. An exact export replaces these.</summary>
    public List<byte[]> Indexes { get; } = [];

    /// <summary>The commands that the target refuses, although it may have libraries or indexes for them to list.</summary>
    public SortedSet<string> RefusedLists { get; } = new(StringComparer.Ordinal);

    public void Find(ExportContents contents)
    {
        foreach (TargetPrimary primary in server.Primaries)
        {
            string info = primary.ReadInfo();
            foreach (int database in InfoText.Databases(info)) Gap ??= Scan(primary, database, contents);
            primary.Flush();
            if (InfoText.Number(info, "number_of_libraries") > 0) FindLibraries(primary);
            if (!server.IsCluster) continue;
            Reply nodes = primary.Call("CLUSTER NODES");
            if (nodes.IsError) Gap ??= $"{primary.Address} refuses CLUSTER NODES";
            else if (nodes.Text.Contains(" [", StringComparison.Ordinal)) Gap ??= $"{primary.Address} is moving a slot";
        }

        Libraries.ExceptWith(contents.Libraries.Keys);
        TargetPrimary first = server.Primaries[0];
        if (!first.TrySelect(0)) return;
        Reply indexes = first.Call("FT._LIST");
        Indexes.AddRange(indexes.Elements.Select(static name => name.Bytes));
        if (indexes.IsError && HiddenIndexes.MayExist(indexes.Text, () => first.Call("INFO search"))) RefusedLists.Add("FT._LIST");
    }

    /// <summary>The first command of the deletion that the target would refuse, with the reason; null if there is none.</summary>
    public string? FindRefusal()
    {
        foreach (TargetPrimary primary in server.Primaries)
        {
            // No key has this name, and a login without MULTI can be tried with it.
            if (Keys.Count > 0 && primary.Call("UNLINK", Ambient.RandomBytes(RandomNameBytes)) is var reply
                && PermissionProbe.IsRefusalOfCommand(reply)) return $"{primary.Address} refuses UNLINK: {reply.Text.TrimEnd('.', ' ')}";
            foreach (byte[][] command in CommandsFor(primary))
            {
                if (primary.RefusalOf(command) is { } reason)
                    return $"{primary.Address} refuses {new SourceCommand(0, command).Name}: {reason}";
            }
        }

        return null;
    }

    /// <summary>Dropping a TEMPORARY index deletes its keys, so this comes before any are written.</summary>
    public void Drop(List<byte[]> indexes)
    {
        TargetPrimary first = server.Primaries[0];
        if (indexes.Count > 0 && !first.TrySelect(0)) throw new ImportException($"{first.Address} refuses SELECT.");
        foreach (byte[] index in indexes) Require(first, first.Call("FT.DROPINDEX", index));
    }

    public void Delete()
    {
        Drop(Indexes);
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

    private void FindLibraries(TargetPrimary primary)
    {
        Reply list = primary.Call("FUNCTION LIST");
        if (list.IsError) RefusedLists.Add("FUNCTION LIST");
        Libraries.UnionWith(list.Elements.Select(static library => library.Find("library_name")!.Text));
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
                // Unless its slot is moving, no client can reach a key that a primary has outside its slots.
                if (contents.Has(key) || server.OwnerOf(key.Name) != primary) continue;
                Keys.Add(key);
                if (!isToBeDeleted) continue;
                _keys.Add(key);
                // This fails if the login is limited to other keys.
                primary.Begin("EXISTS"u8, key, otherArguments: 0);
            }
        }

        return null;
    }
}
