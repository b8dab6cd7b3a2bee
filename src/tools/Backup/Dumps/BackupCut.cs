// Snapshots of all primaries that have each transaction across shards whole or not at all.
//
//   HOLD on all ─▶ no intent or decision is left ─▶ all snapshots begin ─▶ RELEASE: has each hold lasted? ─▶ the files arrive together
//
// Only transactions that write on several shards wait, and only until the release. A standby stores no changes of its source meanwhile,
// and its snapshots begin when all shards have applied the same ones.
using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Control;

namespace Hexad.Backup;

internal sealed class BackupCut(ClusterMap map, ClusterRequest request, ClusterLog log) : IDisposable
{
    // Well below the default of cluster-call-timeout, and above that of repl-diskless-sync-delay.
    private const int HoldMs = 15_000, DrainMs = 5_000, HandoverMs = 2_000, ProgressEveryMs = 100, LeastSilenceMs = 5_000;

    // The pause runs out by itself, since CLIENT UNPAUSE would also end one of the operator.
    private const int PauseMs = 300, PauseMarginMs = 20;

    private static readonly string[] StreamedSnapshot = ["REPLCONF", "capa", "eof", "rdb-only", "1"];

    private readonly Dictionary<ClusterNode, Download> _downloads = [];

    /// <summary>Gets the length of each part that is written, on any thread. An <see cref="IOException"/> ends that download.</summary>
    public Action<int>? Written { get; init; }

    /// <summary>Whether all writes wait briefly, so that the snapshots can be of one moment.</summary>
    public bool PausesWrites { get; init; }

    /// <summary>Whether all snapshots have begun within that pause.</summary>
    public bool IsOfOneMoment { get; private set; }

    private int SilenceMs => Math.Max(LeastSilenceMs, request.TimeoutMs);

    /// <summary>Whether clients can run transactions across shards, here or at the source of a standby.</summary>
    public static bool IsNeeded(ClusterMap map) => map.Masters.Count() > 1
        && (map.Nodes.Any(static node => InfoText.Number(Info(node, "transactions"), "txn_enabled") == 1) || map.Masters.Any(Follows));

    /// <summary>Whether the snapshot of a primary has begun here. Other servers have no part in a transaction.</summary>
    public bool Has(ClusterNode master) => _downloads.ContainsKey(master);

    /// <summary>Begins the snapshots; false after an error, which is printed.</summary>
    public bool Begin() => Begin(map.Masters, new DurableShards(map, log).HasAllWrites);

    /// <summary>The same for some primaries, whose slots may move. The caller checks later that their dumps are committed.</summary>
    public bool BeginAt(IEnumerable<ClusterNode> primaries) => Begin(primaries, static _ => true);

    private bool Begin(IEnumerable<ClusterNode> primaries, Func<ClusterNode, bool> hasAllWrites)
    {
        foreach (ClusterNode master in primaries)
        {
            if (!master.Ask(out Reply info, "INFO", "transactions")) return false;
            if (InfoText.Field(info.Text, "txn_intents") is null) continue;
            if (ClusterNode.Connect(master.Endpoint, log, request.Credentials) is not { } source) return false;
            _downloads[master] = new Download(source, Written);
            if (!source.Do(StreamedSnapshot)) return false;
        }

        // A node makes one snapshot at a time, and clients should not wait for the end of another.
        Polling.Until(() => !_downloads.Keys.Any(IsSaving), (int)Math.Min(request.PatienceSeconds * 1000L, int.MaxValue));
        if (!_downloads.Keys.All(static master => master.Do("CLUSTER", "TRANSACTIONS", "HOLD", $"{HoldMs}"))) return false;
        if (!Polling.Until(() => _downloads.Keys.All(HasNoRecords), DrainMs))
            return Fail($"Transactions across shards do not end. To see why: {log.Commands.Tool($"check {map.Nodes[0].Address}")}");
        // Slots that are being handed over would be in no dump. The caller notices if they still are.
        Polling.Until(() => _downloads.Keys.All(static it => InfoText.Number(Info(it, "changes"), "changes_open_moves") == 0), HandoverMs);
        ClusterNode[] followers = [.. _downloads.Keys.Where(Follows)];
        long? stamp = null;
        if (followers.Length > 1 && !Polling.Until(() => (stamp = CommonStamp(followers)) is not null, DrainMs)) return FailAsStandby();
        long pausedAtMs = Ambient.NowMs;
        bool isPaused = PausesWrites
            && _downloads.Keys.All(static master => master.TryRequest(out _, out _, "CLIENT", "PAUSE", $"{PauseMs}", "WRITE"));
        try
        {
            foreach (Download download in _downloads.Values) download.Stream.Request();
            foreach ((ClusterNode master, Download download) in _downloads)
                if (download.Stream.AwaitBegin() is { } error) return Fail($"Node {master.Address} sends no snapshot: {error}");
        }
        catch (ConnectionException e)
        {
            return Fail($"A snapshot has not begun: {e.Message}");
        }

        IsOfOneMoment = isPaused && Ambient.NowMs - pausedAtMs < PauseMs - PauseMarginMs;
        // The nodes of the previous release go on storing.
        if (stamp is not null && CommonStamp(followers) != stamp) return FailAsStandby();
        return _downloads.Keys.All(hasAllWrites) && _downloads.Keys.All(Release);
    }

    /// <summary>Receives all files at once, since a node gives up on a reader that waits.</summary>
    public void Receive(Func<ClusterNode, string> fileOf)
    {
        foreach ((ClusterNode master, Download download) in _downloads) download.Start(fileOf(master), SilenceMs);
    }

    /// <summary>Waits for the file of a primary, or fetches it if it has not begun here; false after an error, which is printed.</summary>
    public bool Save(ClusterNode master, string file, Action<long> advance) =>
        (Has(master) ? Await(master, advance) : Fetch(master, file, advance))
        || Fail($"The snapshot of node {master.Address} has not been saved. See its log, and check the free space in the "
            + "folder of the backup, and on the disk of the node if that has written the snapshot to a file first.");

    // The disk of the primary may be full. One that refuses to stream, as for a user without the right to REPLCONF, writes a file first.
    private bool Fetch(ClusterNode master, string file, Action<long> advance)
    {
        if (master.TryRequest(out Reply reply, out _, StreamedSnapshot) || reply.IsError) master.SetTimeout(SilenceMs);
        var stream = new ReplicationStream(master.Connection, log.Console)
        {
            Transferred = Written + (count => advance(count)),
            IsPrivate = true,
        };
        return stream.SaveDump(file) == 0;
    }

    private bool Await(ClusterNode master, Action<long> advance)
    {
        Download download = _downloads[master];
        while (!Ambient.Wait(download.Saving!, ProgressEveryMs)) advance(download.TakeProgress());
        log.Console.WriteError(download.Messages());
        return download.Saving!.Result == 0;
    }

    /// <summary>Waits until no file is written any more.</summary>
    public void AwaitAll()
    {
        foreach (Download download in _downloads.Values) download.AwaitEnd();
    }

    public void Dispose()
    {
        foreach (Download download in _downloads.Values) download.Dispose();
    }

    private static string Info(ClusterNode node, string section) =>
        node.TryRequest(out Reply info, out _, "INFO", section) ? info.Text : "";

    private static bool IsSaving(ClusterNode node) => Info(node, "persistence") is var info
        && (InfoText.Field(info, "rdb_bgsave_in_progress") == "1" || InfoText.Field(info, "aof_rewrite_in_progress") == "1");

    private static bool HasNoRecords(ClusterNode node) => Info(node, "transactions") is var info
        && InfoText.Field(info, "txn_intents") == "0" && InfoText.Field(info, "txn_decisions") == "0";

    private static bool Follows(ClusterNode primary) =>
        primary.Slots.Count > 0 && StandbyGuard.StateOf(primary) is StandbyState.Following or StandbyState.Stopped;

    // The least stored stamp, if all shards have applied it and none has later data. Otherwise null.
    private static long? CommonStamp(ClusterNode[] followers)
    {
        string[] infos = Array.ConvertAll(followers, static node => Info(node, "standby"));
        long least = infos.Min(static info => InfoText.Number(info, "standby_stored_stamp"));
        return least > 0 && Array.TrueForAll(infos, info => InfoText.Number(info, "standby_promotable_stamp") == least
            && InfoText.Number(info, "standby_applied_stamp") >= least) ? least : null;
    }

    private bool FailAsStandby() => Fail("The shards of this standby have the data of different times, so a backup could have half of a "
        + "transaction. Let it catch up, and finish any upgrade. Or back up its source; if that is lost, promote the standby first.");

    private bool Release(ClusterNode master) => master.Ask(out Reply lasted, "CLUSTER", "TRANSACTIONS", "RELEASE") && (lasted.Integer == 1
        || Fail($"Node {master.Address} has not held back transactions until all snapshots had begun. Run the backup again."));

    private bool Fail(string text)
    {
        log.Bad($"[ERR] {text}");
        return false;
    }

    private sealed class Download : IDisposable
    {
        private readonly ClusterNode _source;
        private readonly MemoryStream _messages = new();
        private readonly ToolConsole _console;
        private long _progress;

        public Download(ClusterNode source, Action<int>? written)
        {
            (_source, _console) = (source, new ToolConsole(System.IO.Stream.Null, _messages, _messages));
            Stream = new ReplicationStream(source.Connection, _console)
            {
                Transferred = written + (count => Interlocked.Add(ref _progress, count)),
                IsPrivate = true,
            };
        }

        public ReplicationStream Stream { get; }

        public Task<int>? Saving { get; private set; }

        public void Start(string file, int silenceMs)
        {
            _source.SetTimeout(silenceMs);
            Saving = Ambient.Start(() => Stream.SaveDump(file));
        }

        public void AwaitEnd()
        {
            if (Saving is not null) Ambient.ResultOf(Saving);
        }

        public long TakeProgress() => Interlocked.Exchange(ref _progress, 0);

        public string Messages()
        {
            _console.Flush();
            return Encoding.UTF8.GetString(_messages.ToArray());
        }

        public void Dispose()
        {
            AwaitEnd();
            _source.Dispose();
            _messages.Dispose();
        }
    }
}
