using System;
using System.IO;
using System.Linq;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Backup;

/// <summary>The files of a backup in a bucket. Their paths begin with its address, and each is downloaded when it is first read.</summary>
internal sealed class BucketFiles(BucketCopy copy, string directory) : BackupFiles
{
    /// <summary>Runs a command on the backup at an address, and returns its exit code.</summary>
    public static int Use(string address, BucketOptions options, ClusterLog log, Func<string, BackupFiles, int> command)
    {
        try
        {
            (string prefix, string? id) = BucketCopy.Split(address);
            Envelope objects = BucketAccess.Open(prefix, options, log);
            using IObjectStore store = objects.Store;
            BucketCopy copy = (id is null ? null : BucketCopy.Open(objects, id) ?? throw Absence(address)) ?? OnlyCopy(objects);
            using IScratchFolder scratch = ScratchFolder.Create();
            File.WriteAllText(Path.Combine(scratch.Root, copy.Summary.ManifestName), copy.Summary.Manifest);
            return command(copy.Address, new BucketFiles(copy, scratch.Root));
        }
        catch (Exception e) when (HistoryFolder.IsFault(e))
        {
            return log.Fail(e.Message);
        }
    }

    public override long? LengthOf(string path) => copy.LengthOf(NameOf(path)) ?? base.LengthOf(Path.Combine(directory, NameOf(path)));

    public override string Fetch(string path)
    {
        copy.Download(NameOf(path), directory);
        return Path.Combine(directory, NameOf(path));
    }

    // One that cannot be read counts too: it may be the one with the data.
    private static BucketCopy OnlyCopy(Envelope objects) =>
        BucketCopy.IdsIn(objects.Store).Select(id => Describe(objects, id)).Where(static it => it.Text is not null)
            .OrderBy(static it => it.Copy?.Summary.UntilMs).ToArray() switch
        {
            [] => throw Absence(objects.Store.Address),
            [var only] => only.Copy ?? throw new InvalidDataException(only.Text),
            var all => throw new InvalidDataException($"{objects.Store.Address} has several backups, and the latest may be of an emptied "
                + $"cluster. Give one of these addresses in its place:{string.Concat(all.Select(static it => $"\n  {it.Text}"))}"),
        };

    private static (BucketCopy? Copy, string? Text) Describe(Envelope objects, string id)
    {
        try
        {
            if (BucketCopy.Open(objects, id) is not { Summary: var it } copy) return default;
            return (copy, it.ManifestName == HistoryFolder.IndexName
                ? $"{copy.Address}   from {TimeText.Of(it.FromMs)} to {TimeText.Of(it.UntilMs)}, {it.Keys} keys in its last snapshot"
                : $"{copy.Address}   at {TimeText.Of(it.UntilMs)}, {it.Keys} keys");
        }
        catch (InvalidDataException e)
        {
            return (null, e.Message);
        }
    }

    private static InvalidDataException Absence(string address) => new($"There is no backup at {address}.");

    private string NameOf(string path) => path[(copy.Address.Length + 1)..].Replace('\\', '/');
}
