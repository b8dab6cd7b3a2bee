namespace Hexad.Life;

/// <summary>The options that all nodes of a life have.</summary>
internal sealed class Settings
{
    public const string Password = "secret";

    private readonly string[] _drawn;

    public Settings(Dice dice, LifePlan plan)
    {
        (IsSingleShard, SyncsAlways) = (plan.Shape == Shape.SingleShard, !dice.OneIn(4) && !plan.SyncsEverySecond);
        _drawn =
        [
            IsSingleShard ? "cluster-single-shard yes" : "cluster-databases 2",
            $"appendfsync {(SyncsAlways ? "always" : "everysec")}",
            $"cluster-node-timeout {dice.Of(4000, 8000)}",
            $"cluster-durable-timeout {dice.Of(2000, 3000)}",
            $"cluster-call-timeout {dice.Of(5000, 30_000)}",
            $"cluster-require-full-coverage {dice.Of("yes", "no")}",
            $"auto-aof-rewrite-min-size {dice.Of("16kb", "64mb")}",
            $"aof-use-rdb-preamble {dice.Of("yes", "yes", "no")}",
            $"repl-backlog-size {dice.Of("16kb", "1mb")}",
            $"hash-max-listpack-entries {dice.Of(1, 128)}",
            $"set-max-listpack-entries {dice.Of(1, 128)}",
            $"stream-idmp-maxsize {dice.Of(100, 100, 500)}",
            $"primary-port-unknown-outcome {dice.Of("error", "close")}",
        ];
    }

    public bool IsSingleShard { get; }

    public bool SyncsAlways { get; }

    /// <summary>Each user has the rights that the manual names for it.</summary>
    public string Configuration => $"""
        cluster-enabled yes
        primary-port {Machine.PrimaryPort}
        metrics-port {Machine.MetricsPort}
        appendonly yes
        repl-diskless-sync-delay 0
        requirepass {Password}
        masterauth {Password}
        standby-user standby
        user operator on >{Password} ~* &* +@all
        user app on >{Password} ~* &* +@all -@admin
        user reader on >{Password} %R~* +xchanges +info
        user standby on >{Password} %R~* +xchanges +cluster|fence
        user backup on >{Password} %R~* +xchanges +info +sync +psync +replconf +exists +dbsize {BackupSubcommands}
        {string.Join('\n', _drawn)}
        """;

    private static string BackupSubcommands => "+client|setname +client|capa +config|get +cluster|nodes +cluster|transactions";

    public override string ToString() => string.Join(", ", _drawn);
}
