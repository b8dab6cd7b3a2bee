// How far a member of a durable shard knows that writes are committed. Every later primary has them, unless it has forgotten what it has
// confirmed, as after a start from an old copy of its directory. The member then keeps its data (KeptData).
//
// The primary learns it from the commit offset, and a replica from heartbeats. It counts writes, and no pings: a member that restarts from
// its append-only file rightly lacks the last of those. A file next to nodes.conf follows at most once a second, as "shard term:offset".
using System.Text;
using Hexad.Core;
using Hexad.Durability;
using Hexad.Serving;
using Hexad.Serving.Seam;

namespace Hexad.Replicating;

/// <summary>The last write that a member knows to be committed.</summary>
internal sealed class CommittedWrites(NodeState node)
{
    private const int StoreEveryMs = 1000;

    private readonly RareWarnings _warnings = new();
    private Position _stored;
    private MonotonicMs _storeAt;

    // A write that waits for the commit. Under load, the last one is never committed yet.
    private ReplicationOffset _awaited;

    /// <summary>A term, and an offset within a write that is committed in it. Data that ends before that offset lacks the write.</summary>
    public Position Known { get; private set; }

    /// <summary>An offset within the last write that this node has added to the stream.</summary>
    public ReplicationOffset LastWrite { get; set; }

    /// <summary>Whether <see cref="Known"/> waits for the file.</summary>
    public bool IsLoading { get; private set; }

    private string Path => node.InFolder(node.Options.ClusterConfigFile) + ".committed";

    /// <summary>Reads the file of a member whose data has been loaded, and ends at this offset. A damaged file is ignored.</summary>
    public void Load(ShardId shard, ReplicationOffset end)
    {
        IsLoading = true;
        node.Host.Submit(new FileWork { Worker = Worker.State, Verb = FileVerb.Read, Path = Path, WhenDone = Read });

        void Read(Work work)
        {
            var file = (FileWork)work;
            IsLoading = false;
            if (file.Fault is not (FileFault.None or FileFault.NotFound)) Warn($"Can't read {Path}: {file.Error}");
            else if (Encoding.ASCII.GetString(file.Result).TrimEnd().Split(' ') is [var name, var text] && name == $"{shard}"
                && Position.TryParse(text, out Position stored)) Raise((_stored = stored) with { Offset = Min(stored.Offset, end) });
        }

        static ReplicationOffset Min(ReplicationOffset a, ReplicationOffset b) => a < b ? a : b;
    }

    /// <summary>The commit offset of this node's own term has reached a position.</summary>
    public void Advance(Position committed)
    {
        if (_awaited > committed.Offset) return;
        Raise(committed with { Offset = LastWrite <= committed.Offset ? LastWrite : _awaited });
        _awaited = LastWrite;
    }

    /// <summary>A write of this node's data is committed.</summary>
    public void Raise(Position committed)
    {
        if (committed.Offset > Known.Offset) Known = committed;
    }

    /// <summary>Whether a primary has begun its term, at this position, without a committed write of an earlier one.</summary>
    public bool IsLostIn(Position began) => Known.Term < began.Term && began.Offset < Known.Offset;

    /// <summary>The data has been saved or replaced, or belongs to no shard any more.</summary>
    public void Forget() => (Known, LastWrite, _awaited) = (default, default, default);

    /// <summary>Replaces the file if it is outdated. A node that stores no data needs none.</summary>
    public void Store(ShardId shard)
    {
        bool persists = node.Options.AppendOnly || node.Options.Save.Rules.Length > 0;
        if (!persists || IsLoading || Known == _stored || node.Now.Monotonic < _storeAt) return;
        Position storing = Known;
        _storeAt = new MonotonicMs(long.MaxValue);
        node.Host.Submit(new FileWork
        {
            // Nothing waits for this file, so it must not delay those for which replies or votes do.
            Worker = Worker.Snapshot,
            Verb = FileVerb.Replace,
            Path = Path,
            OtherPath = Path + ".spare",
            Bytes = Encoding.ASCII.GetBytes($"{shard} {storing}\n"),
            WhenDone = work => Written((FileWork)work),
        });

        void Written(FileWork file)
        {
            _storeAt = node.Now.Monotonic + StoreEveryMs;
            if (file.Fault == FileFault.None) _stored = storing;
            else Warn($"Can't write {Path}: {file.Error}");
        }
    }

    private void Warn(string text)
    {
        if (_warnings.Take(node.Now.Monotonic, text) is { } warning) node.Host.Log(LogLevel.Warning, warning);
    }
}
