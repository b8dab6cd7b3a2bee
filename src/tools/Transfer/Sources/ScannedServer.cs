using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;
using Hexad.Core;

namespace Hexad.Transfer;

/// <summary>A server of a source, read with the commands of an application. A failure is an <see cref="ImportException"/>.</summary>
internal sealed class ScannedServer : IDisposable
{
    private const int TimeoutMs = 120_000;

    private readonly ClusterLog _errors = ClusterLog.Quiet();
    private string? _keyspace;
    private long? _clockAheadMs;

    public ScannedServer(Endpoint address, Credentials login)
    {
        Node = ClusterNode.Connect(address, _errors, login) ?? throw Failure();
        if (!Node.Ask(out Reply info, "INFO"))
        {
            Node.Dispose();
            throw Failure();
        }

        Info = info.Text;
        HasDeadlines = InfoText.Number(Info, "redis_version") >= 7;
        Node.SetTimeout(TimeoutMs);
    }

    public ClusterNode Node { get; }

    /// <summary>Its reply to INFO when it was connected.</summary>
    public string Info { get; }

    public List<int> Databases => InfoText.Databases(Keyspace);

    public long KeyCount => Databases.Sum(KeyCountOf);

    public bool IsHexad => InfoText.Field(Info, "hexad_version") is not null;

    public KeyGroups Groups => new GroupState(new(Info)).Groups;

    /// <summary>Before Redis 7.0 there is only PTTL.</summary>
    public bool HasDeadlines { get; }

    public string ExpirationCommand => HasDeadlines ? "PEXPIRETIME" : "PTTL";

    /// <summary>The time by its clock or that of this machine, whichever is later.</summary>
    public long LatestUnixMs => Ambient.UnixMs + (_clockAheadMs ??=
        AskIfAllowed("TIME")?.Elements is [var seconds, _] ? Math.Max(0, (CNumber.Integer(seconds.Text) * 1000) - Ambient.UnixMs) : 0);

    private bool ListsDatabases => Info.Contains("# Keyspace", StringComparison.Ordinal) || InfoText.Databases(Info).Count > 0;

    private string Keyspace => _keyspace ??= ListsDatabases ? Info : ReadKeyspace();

    public long KeyCountOf(int database) => InfoText.KeyCount(Keyspace, database, "keys");

    /// <summary>The present lines of INFO keyspace. If the server hides them, each database is asked for its size.</summary>
    public string ReadKeyspace()
    {
        if (ListsDatabases) return Ask("INFO", "keyspace").Text;
        List<string> lines = [];
        // Some servers accept any SELECT, and stay in their only database.
        bool ignoresSelect = AskIfAllowed("SELECT", $"{int.MaxValue}") is not null;
        if (ignoresSelect) Ask("SELECT", "0");
        int database = 0;
        do
        {
            if (Ask("DBSIZE").Integer is > 0 and long count) lines.Add($"db{database}:keys={count}");
        }
        while (!ignoresSelect && AskIfAllowed("SELECT", $"{++database}") is not null);

        if (database > 1) Ask("SELECT", "0");
        return string.Join('\n', lines);
    }

    public Reply Ask(params string[] command) => Node.Ask(out Reply reply, command) ? reply : throw Failure();

    /// <summary>Null if the server does not have the command, or refuses it to this user.</summary>
    public Reply? AskIfAllowed(params string[] command) => Call(command) is { IsError: false } reply ? reply : null;

    /// <summary>Sends commands in a pipeline. The replies may be errors.</summary>
    public List<Reply> CallAll(IEnumerable<byte[][]> commands) => Node.CallAll([.. commands], static _ => true) ?? throw Failure();

    /// <summary>The same for one command with each key.</summary>
    public List<Reply> CallForEach(string command, IEnumerable<byte[]> keys)
    {
        byte[][] arguments = SourceCommand.Words(command);
        return CallAll(keys.Select(key => (byte[][])[.. arguments, key]));
    }

    public void InDatabase(int database, Action action)
    {
        if (database != 0) Ask("SELECT", $"{database}");
        try
        {
            action();
        }
        finally
        {
            if (database != 0) Ask("SELECT", "0");
        }
    }

    /// <summary>Passes on each page of keys while their database is selected. A key can come twice.</summary>
    public void Scan(int database, Action<byte[][]> take) => InDatabase(database, () =>
    {
        bool isComplete = KeyScan.Run(Node, page =>
        {
            take(page);
            return true;
        });
        if (!isComplete) throw Failure();
    });

    /// <summary>The compaction rules whose two time series have different slots by these groups.</summary>
    public List<SeriesRule> RulesSplitBy(KeyGroups groups)
    {
        List<SeriesRule> rules = [];
        if (AskIfAllowed("COMMAND", "INFO", "TS.INFO")?.Elements is not [{ IsNull: false }]) return rules;
        foreach (int database in Databases)
            InDatabase(database, () => rules.AddRange(SeriesRule.SplitBy(groups, Node, skipsRefused: true) ?? throw Failure()));
        return rules;
    }

    /// <summary>Why the server would send no stream of its writes, or null. The question starts no snapshot.</summary>
    public string? WhyNoStream()
    {
        if (IsHexad && InfoText.Field(Ask("INFO", "durability").Text, "durability_mode") is not (null or "off"))
            return "its shards are durable";
        if (IsHexad && InfoText.Number(Info, "cluster_enabled") == 0 && AskIfAllowed("CLUSTER", "NODES") is not null
            && InfoText.Number(Info, "cluster_single_shard") == 0)
            return "only its primary-port can be reached";
        // Servers check the number of arguments before the rights.
        if (ForeignText.ErrorOf(Call("PSYNC").Text) != KnownError.WrongArity) return "it does not offer PSYNC";
        return ForbidsPsync() ? "this user may not run PSYNC" : null;
    }

    public void Dispose() => Node.Dispose();

    private static bool IsForbidden(Reply reply) => reply.StartsWith("NOPERM "u8);

    // Before Redis 7.0, even a malformed offset starts a snapshot. But there, a transaction can queue the command.
    private bool ForbidsPsync()
    {
        if (InfoText.Number(Info, "redis_version") >= 7) return IsForbidden(Call("PSYNC", "?", "none"));
        if (IsForbidden(Call("DISCARD")) || Call("MULTI").IsError) return false;
        Reply queued = Call("PSYNC", "?", "-1");
        Ask("DISCARD");
        return IsForbidden(queued);
    }

    // An error reply is returned. A lost connection or a busy server must not pass for a refusal.
    private Reply Call(params string[] command) =>
        Node.TryRequest(out Reply reply, out string fault, command) || Node.MissingAnswer != fault ? reply
            : throw new ImportException($"The source cannot be read. {Node.Address}: {fault}");

    private ImportException Failure()
    {
        string reason = _errors.Report.ErrorLine;
        _errors.Report.Errors.Clear();
        return new ImportException($"The source cannot be read. {reason}");
    }
}
