using System;
using System.Collections.Generic;
using System.Linq;
using System.Text.RegularExpressions;
using Hexad.Machines;
using Hexad.Simulator.Virtual;

namespace Hexad.Life;

/// <summary>A file in the directory of a simulated machine.</summary>
internal sealed partial record StoredFile(Disk Disk, string Path)
{
    /// <summary>Its path within that directory, with N for each number.</summary>
    public string Kind => Number().Replace(Path[(Server.Root.Length + 1)..], "N");

    /// <summary>Whether a node writes it, so that the service must mend it without a command.</summary>
    public bool IsOfNode => OfNode().IsMatch(Path);

    /// <summary>The index of the node in whose directory it is; null for the other files.</summary>
    public int? NodeIndex => NodeFolder().Match(Path) is { Success: true } match ? int.Parse(match.Groups[1].Value) - 1 : null;

    public byte[]? Bytes => Disk.Peek(Path);

    public bool IsPadded => Path.EndsWith(".incr.aof", StringComparison.Ordinal) && Disk.Find(Path)!.Bytes is [not 0, .., 0];

    /// <summary>All that have content, and are not set aside.</summary>
    public static StoredFile[] AllOn(Disk disk) =>
        [.. PathsBelow(disk, Server.Root).Where(path => disk.Find(path)!.Length > 0).Select(path => new StoredFile(disk, path))];

    /// <summary>Each kind is equally likely, except that those on which a node's data depends count five times.</summary>
    public static StoredFile Draw(Dice dice, IEnumerable<StoredFile> files) =>
        dice.Of<StoredFile>([.. dice.Weighted(files.GroupBy(static file => file.Kind), static kind => Vital().IsMatch(kind.Key) ? 5 : 1)]);

    /// <summary>No process may have the file open.</summary>
    public void Flip(int bit)
    {
        byte[] bytes = Bytes!;
        bytes[bit / 8] ^= (byte)(1 << (bit % 8));
        Disk.Place(Path, bytes);
    }

    /// <summary>Most bits are drawn from the data, also if the file has far more zeros.</summary>
    public int DrawBit(Dice dice)
    {
        ReadOnlySpan<byte> bytes = Disk.Find(Path)!.Bytes;
        return dice.Below(8 * (IsPadded && !dice.OneIn(4) ? bytes.TrimEnd((byte)0) : bytes).Length);
    }

    private static IEnumerable<string> PathsBelow(Disk disk, string folder) => disk.List(folder).Select(name => $"{folder}/{name}")
        .Concat(disk.ListFolders(folder).Except([SetAside.FolderName]).SelectMany(name => PathsBelow(disk, $"{folder}/{name}")));

    [GeneratedRegex(@"(\.base\.rdb|\.incr\.aof|\.manifest|/nodes\.conf|\.records)$")]
    private static partial Regex Vital();

    [GeneratedRegex(@"\d+")]
    private static partial Regex Number();

    [GeneratedRegex(@"/node-(\d+)/")]
    private static partial Regex NodeFolder();

    [GeneratedRegex(@"/node-\d+/(appendonlydir/|dump\.rdb|nodes\.conf)")]
    private static partial Regex OfNode();
}
