// The directories of a disk. Readers find files by their paths. What is durable is kept by directory, as a file system does it: a
// directory takes its entries along when it is renamed, and they are all gone if a power failure undoes its creation.
using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Core;

namespace Hexad.Simulator.Virtual;

/// <summary>The names that readers see, those that are durable, and the journal of the changes between them.</summary>
internal sealed class DiskNames
{
    private const string Root = "";

    private readonly Dictionary<string, DiskFile> _files = [];
    private readonly Dictionary<string, Folder> _folders = new() { [Root] = new Folder() };
    private readonly Dictionary<Name, DiskFile> _durableFiles = [];
    private readonly Dictionary<Name, Folder> _durableFolders = [];
    private readonly List<Change> _journal = [];

    public IReadOnlyDictionary<string, DiskFile> Files => _files;

    public IEnumerable<string> Folders => _folders.Keys;

    public static string FolderOf(string path) => path[..path.LastIndexOf('/')];

    public bool HasFolder(string path) => _folders.ContainsKey(path);

    /// <summary>Gives a file a name that is durable at once.</summary>
    public void Place(string path, DiskFile file) => _files[path] = _durableFiles[NameOf(path)] = file;

    /// <summary>Creates a directory and its parents, which are durable at once.</summary>
    public void PlaceFolder(string path)
    {
        if (HasFolder(path)) return;
        Name name = NameOf(path);
        // A directory of this name may have been deleted just before.
        if (_journal.Exists(change => change.Name == name || change.Gone == name)) SyncAll();
        _folders[path] = _durableFolders[name] = new Folder();
    }

    public void Add(string path, DiskFile file)
    {
        _files[path] = file;
        _journal.Add(new Change(NameOf(path)) { File = file });
    }

    public void AddFolder(string path)
    {
        _folders.Add(path, new Folder());
        _journal.Add(new Change(NameOf(path)) { Folder = _folders[path] });
    }

    /// <summary>Removes the name of a file, or of an empty directory.</summary>
    public void Remove(string path)
    {
        if (_files.Remove(path) || _folders.Remove(path)) _journal.Add(new Change(NameOf(path)));
    }

    public void Rename(string path, string to)
    {
        DiskFile file = _files[path];
        _files.Remove(path);
        _files[to] = file;
        _journal.Add(new Change(NameOf(to)) { File = file, Gone = NameOf(path) });
    }

    public void RenameFolder(string path, string to)
    {
        _journal.Add(new Change(NameOf(to)) { Folder = _folders[path], Gone = NameOf(path) });
        RenameAll(_files);
        RenameAll(_folders);

        void RenameAll<T>(Dictionary<string, T> entries)
        {
            foreach (string old in entries.Keys.Where(each => $"{each}/".StartsWith($"{path}/", StringComparison.Ordinal)).ToArray())
            {
                entries.Add(to + old[path.Length..], entries[old]);
                entries.Remove(old);
            }
        }
    }

    public void Exchange(string path, string other)
    {
        (_files[path], _files[other]) = (_files[other], _files[path]);
        _journal.Add(new Change(NameOf(path)) { File = _files[path], Gone = NameOf(other), InPlaceOfGone = _files[other] });
    }

    public bool IsUnsynced(string path)
    {
        Name name = NameOf(path);
        return _journal.Exists(change => change.Name == name);
    }

    public void Sync(string folder)
    {
        Folder? synced = _folders.GetValueOrDefault(folder);
        Sync(change => change.Name.Folder == synced);
    }

    public void SyncAll() => Sync(static _ => true);

    /// <summary>Keeps a prefix of the journal, or any subset if the disk reorders.</summary>
    public void PowerFailure(SeededRandom random, bool reorders, Counters counters)
    {
        // A change builds on the earlier ones of the same name, so it is lost with them.
        var lost = new HashSet<Name>();
        int prefix = random.Below(_journal.Count + 1);
        for (int i = 0; i < _journal.Count; i++)
        {
            Change change = _journal[i];
            bool isKept = reorders ? random.Below(2) == 0 : i < prefix;
            if (isKept && !lost.Contains(change.Name) && !lost.Contains(change.Gone ?? change.Name))
            {
                if (lost.Count > 0) counters.Count(Counter.ReorderedNames);
                Apply(change);
                continue;
            }

            lost.Add(change.Name);
            lost.Add(change.Gone ?? change.Name);
        }

        if (lost.Count > 0) counters.Count(Counter.LostUnsyncedRenames);
        _journal.Clear();
        Mount();
    }

    // Readers see the durable names that the root leads to.
    private void Mount()
    {
        Dictionary<Folder, string> paths = [];
        ILookup<Folder, Name> children = _durableFolders.Keys.ToLookup(static name => name.Folder);
        Folder root = _folders[Root];
        _folders.Clear();
        _files.Clear();
        Visit(root, Root);
        foreach ((Name name, DiskFile file) in _durableFiles)
            if (paths.TryGetValue(name.Folder, out string? folder)) _files[$"{folder}/{name.Text}"] = file;

        void Visit(Folder folder, string path)
        {
            if (!paths.TryAdd(folder, path)) return;
            _folders[path] = folder;
            foreach (Name name in children[folder]) Visit(_durableFolders[name], $"{path}/{name.Text}");
        }
    }

    private Name NameOf(string path)
    {
        string folder = FolderOf(path);
        PlaceFolder(folder);
        return new Name(_folders[folder], path[(folder.Length + 1)..]);
    }

    private void Sync(Predicate<Change> isSynced)
    {
        foreach (Change change in _journal)
            if (isSynced(change)) Apply(change);
        _journal.RemoveAll(isSynced);
    }

    private void Apply(in Change change)
    {
        if (change.Gone is { } gone) SetDurable(gone, change.InPlaceOfGone, folder: null);
        SetDurable(change.Name, change.File, change.Folder);
    }

    private void SetDurable(Name name, DiskFile? file, Folder? folder)
    {
        if (file is null) _durableFiles.Remove(name);
        else _durableFiles[name] = file;
        if (folder is null) _durableFolders.Remove(name);
        else _durableFolders[name] = folder;
    }

    private sealed class Folder;

    private readonly record struct Name(Folder Folder, string Text);

    /// <summary>A name now leads to a file, to a directory, or to nothing.</summary>
    private readonly record struct Change(Name Name)
    {
        public DiskFile? File { get; init; }

        public Folder? Folder { get; init; }

        /// <summary>The name before a rename.</summary>
        public Name? Gone { get; init; }

        /// <summary>The file that has the name <see cref="Gone"/> now, if another one has.</summary>
        public DiskFile? InPlaceOfGone { get; init; }
    }
}
