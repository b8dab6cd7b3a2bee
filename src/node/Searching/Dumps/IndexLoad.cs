using System.Collections.Generic;
using Hexad.Persistence.Rdb;
using Hexad.Search;
using Hexad.Serving;
using Hexad.Serving.Seam;
using Hexad.Storage;

namespace Hexad.Searching;

/// <summary>The definitions and images of one file. The node takes them only when the file has ended well.</summary>
internal sealed class IndexLoad(NodeState node, NodeCatalog catalog, LiveIndexes indexes, bool takesImages) : IIndexLoad
{
    private readonly Dictionary<string, SearchIndex> _images = [];
    private Catalog _read = Catalog.Empty;
    private bool _hasOwnCatalog;
    private string? _lastName;
    private (SearchIndex Index, IndexLoader Loader)? _open;

    public string? Add(SearchRecord record)
    {
        if (!record.IsOwn) return _hasOwnCatalog ? null : AddForeign(record);
        var reader = new TaggedReader(record.Body);
        (var kind, string name, byte[] bytes) = ((StoredPart)reader.UpTo(), reader.Text(), reader.Bytes());
        if (kind is StoredPart.Image or StoredPart.EndOfImage && takesImages && _hasOwnCatalog) AddImage(kind, name, bytes);
        if (kind != StoredPart.Catalog) return null;
        if (_hasOwnCatalog || !reader.IsDone || CatalogEntry.Decode(bytes) is not { } entries)
            return "Bad data format: the definitions of search are damaged, or come from a newer Hexad";
        (_read, _hasOwnCatalog) = (Catalog.Empty.Merge(entries), true);
        return null;
    }

    public void Install(bool keepsOthers)
    {
        catalog.Replace(keepsOthers ? catalog.Current.Overwrite(_read.Definitions) : _read, _images);
        _images.Clear();
    }

    public void Dispose()
    {
        DropOpen();
        foreach (SearchIndex image in _images.Values) indexes.Free(image);
        _images.Clear();
    }

    private string? AddForeign(SearchRecord record)
    {
        List<CatalogEntry> entries = [];
        string? fault = RedisIndexReader.Read(record, entries);
        _read = _read.Merge(entries);
        return fault;
    }

    private void AddImage(StoredPart kind, string name, byte[] bytes)
    {
        if (name != _lastName)
        {
            DropOpen();
            _lastName = name;
            if (_images.ContainsKey(name) || _read.Find(EntryKind.Index, name) is not { } entry) return;
            SearchIndex empty = indexes.NewIndex(entry.Definition!);
            _open = (empty, new IndexLoader(empty));
        }

        if (_open is not var (index, loader)) return;
        if (!(kind == StoredPart.Image ? loader.Add(bytes) : loader.Finish()))
        {
            node.Host.Log(LogLevel.Notice, $"The saved index '{SearchErrors.Shown(name)}' cannot be used: it is built from the keys");
            DropOpen();
        }
        else if (kind == StoredPart.EndOfImage)
        {
            (_images[name], _open) = (index, null);
        }
    }

    private void DropOpen()
    {
        if (_open is { } open) indexes.Free(open.Index);
        _open = null;
    }
}
