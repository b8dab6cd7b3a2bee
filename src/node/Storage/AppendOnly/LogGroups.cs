// The key groups with which the commands of an append-only file were written. Its base names them, and an annotation names later ones,
// since clients use new groups before the file has been rewritten:
//
//     #GROUPS:name=prefix,prefix;…
using System;
using System.Text;
using Hexad.Core;
using Hexad.Keyspace;
using Hexad.Serving;

namespace Hexad.Storage;

/// <summary>Follows the key groups through one pass over an append-only file.</summary>
internal sealed class LogGroups(NodeState node, StorageModule storage)
{
    private static ReadOnlySpan<byte> Prefix => "#GROUPS:"u8;

    /// <summary>Those of the commands that are being read.</summary>
    public KeyGroups Present { get; set; } = KeyGroups.None;

    public static byte[] NoteOf(KeyGroups groups) => [.. Prefix, .. Encoding.ASCII.GetBytes($"{groups}\r\n")];

    /// <summary>Takes an annotation of any kind.</summary>
    public void Read(ReadOnlySpan<byte> note)
    {
        if (!note.StartsWith(Prefix)) return;
        string text = Encoding.Latin1.GetString(note[Prefix.Length..]).TrimEnd();
        if (!KeyGroups.TryParse(text, out KeyGroups? groups, out _) || groups.Equals(Present)) return;
        Present = groups;
        if (!storage.Persistence.IsReady) storage.GroupsOfFiles = null;
    }

    /// <summary>At the end of the log: why this node cannot keep the keys that it has left, or null.</summary>
    public string? Judge()
    {
        if (Present.Equals(node.KeySlots.Groups) || storage.PlacesFreely(Present)) return null;
        var keys = new KeyBuffer();
        foreach (Database database in node.Databases.All)
        {
            ulong cursor = 0;
            do
            {
                keys.Clear();
                cursor = database.Scan(cursor, keys);
                for (int i = 0; i < keys.Count; i++)
                    if (RdbLoad.WhyMisplaced(keys[i], Present, node) is { } fault) return fault;
            }
            while (cursor != 0);
        }

        return null;
    }
}
