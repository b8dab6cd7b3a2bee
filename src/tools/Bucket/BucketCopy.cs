using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using Hexad.Client;

namespace Hexad.Bucket;

/// <summary>One backup in a bucket, from which files are downloaded.</summary>
public sealed class BucketCopy
{
    private static readonly int[] PausesMs = [0, 1000, 2000, 4000, 8000, 15_000];

    private readonly Envelope _objects;
    private readonly Dictionary<string, Piece[]> _filesAtOpening;
    private Dictionary<string, Piece[]> _files;

    private BucketCopy(Envelope objects, string id, BucketIndex index) =>
        (_objects, Id, Summary, _filesAtOpening, _files) = (objects, id, index.Summary, index.Files, index.Files);

    public string Id { get; }

    /// <summary>The address that names this backup alone.</summary>
    public string Address => $"{_objects.Store.Address}/{Id}";

    /// <summary>What it had when it was opened.</summary>
    public BackupSummary Summary { get; }

    /// <summary>Divides an address into that of the prefix, and the id at its end if there is one.</summary>
    public static (string Prefix, string? Id) Split(string address) =>
        address.TrimEnd('/').Split('/') is [_, _, _, .., var last] parts && BucketIndex.IsId(last)
            ? (string.Join('/', parts[..^1]), last)
            : (address, null);

    /// <summary>The ids below a prefix, also those of uploads that have not finished.</summary>
    public static IEnumerable<string> IdsIn(IObjectStore store) => store.ListFolders().Where(BucketIndex.IsId);

    /// <summary>Returns null if no upload with that id has finished.</summary>
    /// <exception cref="InvalidDataException">Its index is damaged, or needs another key.</exception>
    public static BucketCopy? Open(Envelope objects, string id) =>
        BucketIndex.Read(objects, id) is var (index, _) ? new BucketCopy(objects, id, index) : null;

    /// <summary>The length of a file when the backup was opened; null if it had no such file.</summary>
    public long? LengthOf(string file) => _filesAtOpening.GetValueOrDefault(file)?.Sum(static piece => (long)piece.Length);

    /// <summary>Lists the objects. From then on a file counts as missing if it lacks a piece, or the key of one.</summary>
    public void ForgetLostFiles()
    {
        HashSet<string> stored = [.. Persistently(() => _objects.Store.List(Id)).Select(static it => it.Name)];
        // The writer merges pieces meanwhile. Only one that its index names both before and after the listing has to be in that.
        _files = Persistently(() => BucketIndex.Read(_objects, Id))?.Index.Files ?? [];
        foreach ((string file, Piece[] pieces) in _filesAtOpening.ToArray())
        {
            IEnumerable<Piece> lasting = pieces.Intersect(_files.GetValueOrDefault(file, []));
            if (!lasting.All(it => _objects.Keys.Has(it.KeyId) && stored.Contains(it.NameIn(Id, file)))) _filesAtOpening.Remove(file);
        }
    }

    /// <summary>Downloads a file to the same path in a directory, unless it is there already.</summary>
    /// <exception cref="InvalidDataException">A piece is missing or damaged.</exception>
    /// <exception cref="DeletedFileException">The writer has deleted the file.</exception>
    /// <exception cref="DownloadException">The bucket keeps failing.</exception>
    public void Download(string file, string directory)
    {
        string path = Path.Combine(directory, file), draft = path + ".part";
        if (Files.Exists(path)) return;
        long length = LengthOf(file) ?? throw new InvalidDataException($"{Address}/{file} is missing.");
        Files.CreateFolder(Path.GetDirectoryName(path)!);
        using (Stream output = Files.Create(draft))
        {
            while (output.Position < length) output.Write(ReadFrom(file, output.Position).Span);
        }

        Files.Move(draft, path);
    }

    /// <summary>Reads a file without storing it. The stream has the exceptions of <see cref="Download"/>, and of a cancellation.</summary>
    public Stream OpenRead(string file, CancellationToken stop) =>
        new PieceStream(LengthOf(file) ?? throw new InvalidDataException($"{Address}/{file} is missing."), offset =>
        {
            stop.ThrowIfCancellationRequested();
            return ReadFrom(file, offset);
        });

    // A restore may have downloaded for hours, so it outlasts a short outage.
    private static T Persistently<T>(Func<T> read)
    {
        for (int failures = 0; ; failures++)
        {
            try
            {
                return read();
            }
            catch (IOException e)
            {
                if (failures == PausesMs.Length) throw new DownloadException(e);
                Ambient.Sleep(PausesMs[failures]);
            }
        }
    }

    // The writer may have merged a piece into a larger one since the index was read.
    private ReadOnlyMemory<byte> ReadFrom(string file, long offset)
    {
        Piece? missing = null;
        while (_files.GetValueOrDefault(file)?.FirstOrDefault(piece => piece.End > offset) is { } piece && piece != missing)
        {
            if (Persistently(() => _objects.Read(piece.NameIn(Id, file))) is { } stored)
                return stored.Bytes.AsMemory((int)(offset - piece.Offset));
            missing = piece;
            _files = Persistently(() => BucketIndex.Read(_objects, Id))?.Index.Files ?? [];
        }

        if (!_files.ContainsKey(file)) throw new DeletedFileException($"{Address}/{file}");
        throw new InvalidDataException($"{_objects.Store.Address}/{missing?.NameIn(Id, file)} is missing.");
    }
}
