using System;
using System.IO;
using System.Runtime.InteropServices;
using Hexad.Backup;
using Hexad.Bucket;
using Hexad.Client;
using Hexad.Core;
using Hexad.Persistence.Rdb;

namespace Hexad.Transfer;

/// <summary>An RDB file as the target of a transfer. It has another name until it is whole, and only its owner can read it.</summary>
internal sealed class DumpWriter : ITransferTarget, IDisposable
{
    private readonly string _path, _folder, _draft;
    private readonly bool _replaces, _hasDefinitions;
    private readonly Stream _file;
    private readonly IDisposable? _interrupt, _termination;
    private readonly ValueConverter _converter;
    private readonly RdbJoiner _joiner;

    /// <summary>A file has no commands, so it gets the definitions of search here, as <see cref="RdbSplitter.SearchItems"/>.</summary>
    public DumpWriter(string path, int rdbVersion, ReadOnlySpan<byte> searchItems, bool replaces)
    {
        (_path, _replaces, _hasDefinitions) = (path, replaces, !searchItems.IsEmpty);
        _folder = FolderOf(path);
        _draft = $"{path}.{Convert.ToHexStringLower(Ambient.RandomBytes(sizeof(long)))}.part";
        _file = PrivateFiles.Create(_draft);
        _interrupt = Ambient.BeforeSignal(PosixSignal.SIGINT, DeleteDraft);
        _termination = Ambient.BeforeSignal(PosixSignal.SIGTERM, DeleteDraft);
        _converter = new ValueConverter(rdbVersion);
        _joiner = new RdbJoiner(rdbVersion, searchItems, Write);
    }

    public static string FolderOf(string path) => Path.GetDirectoryName(Path.GetFullPath(path))!;

    public void Put(SplitKey key, PayloadPart part) =>
        _joiner.Add(key, _converter.Convert(part.WithoutFooter, part.RdbVersion, part.IsFirst), part.IsFirst);

    public void AddLibrary(byte[] code) => _joiner.AddLibrary(code);

    public void AddDefinition(byte[][] command) => Invariant.That(_hasDefinitions);

    /// <summary>Ends the file, and gives it its name.</summary>
    public void Flush()
    {
        _joiner.End();
        Files.Sync(_file);
        if (_replaces) Deletion.Replace(new Proof(Ownership.Command, DeletionReason.StoredElsewhere), _draft, _path);
        else Files.Move(_draft, _path);
        Files.SyncFolder(_folder);
    }

    public void Dispose()
    {
        _joiner.Dispose();
        _converter.Dispose();
        _file.Dispose();
        _interrupt?.Dispose();
        _termination?.Dispose();
        DeleteDraft();
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        if (DiskReserve.IsDue(_file.Position + bytes.Length, bytes.Length)) DiskReserve.Require(_folder);
        _file.Write(bytes);
    }

    private void DeleteDraft() => Deletion.DeleteFile(Proof.OwnDraft, _draft);
}
