// Temporary files as large as the data: a dump that is not whole yet, and snapshots on their way to or from replicas.
//
// A killed node leaves them behind. Each is locked while its node lives, so that the next node that starts in the folder can
// distinguish leftovers from files that another node is writing. Process ids cannot: those of another container look dead.
using System;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Storage;

/// <summary>The temporary files of one node. A name has 16 digits of the run's random id, so that no two runs share one.</summary>
internal sealed class TemporaryFiles(NodeState node)
{
    private const int IdDigits = 16;
    private static readonly string[] Kinds = ["save", "repl", "sync", "base", "stream"];
    private long _last;

    /// <summary>The names in the folder when the node started.</summary>
    public string[] NamesAtStart { get; private set; } = [];

    /// <summary>
    /// Begins a file of a kind: <c>save</c>, <c>repl</c> (to replicas), <c>sync</c> (from the primary) or <c>base</c> (of the append-only
    /// file). Its path.
    /// </summary>
    public string Begin(string kind)
    {
        string path = node.InFolder($"temp-{kind}-{node.RunId.ToString()[..IdDigits]}-{++_last}.rdb");
        node.Host.Submit(new FileWork { Worker = Worker.Snapshot, Verb = FileVerb.Lock, Path = path });
        return path;
    }

    /// <summary>Removes what killed nodes have left in the folder, then calls <paramref name="then"/> with the names in it.</summary>
    public void RemoveLeftovers(Action<string[]> then)
    {
        node.Host.Submit(new FileWork
        {
            Worker = Worker.Snapshot,
            Verb = FileVerb.List,
            Path = node.Options.Directory,
            WhenDone = work =>
            {
                string[] names = NamesAtStart = ((FileWork)work).Names;
                foreach (string name in names)
                    if (IsOne(name)) RemoveIfLeft(node.InFolder(name));
                then(names);
            },
        });
    }

    /// <summary>Whether a name is one that <see cref="Begin"/> gives.</summary>
    internal static bool IsOne(string name)
    {
        string[] parts = name.Split('-');
        return parts.Length == 4 && parts[0] == "temp" && Array.IndexOf(Kinds, parts[1]) >= 0
            && parts[2].Length == IdDigits && IsMadeOf(parts[2], char.IsAsciiHexDigitLower)
            && parts[3].EndsWith(".rdb", StringComparison.Ordinal) && IsMadeOf(parts[3][..^4], char.IsAsciiDigit);
    }

    private static bool IsMadeOf(string text, Predicate<char> kind) => text.Length > 0 && Array.TrueForAll(text.ToCharArray(), kind);

    private void RemoveIfLeft(string path) => node.Host.Submit(new FileWork
    {
        Worker = Worker.Snapshot,
        Verb = FileVerb.Lock,
        Path = path,
        WhenDone = work =>
        {
            if (((FileWork)work).Fault != FileFault.None) return;
            node.Host.Log(LogLevel.Notice, $"Removing {path}: a node that was killed has left it.");
            node.Host.Submit(new FileWork { Worker = Worker.Snapshot, Verb = FileVerb.Delete, Path = path });
        },
    });
}
