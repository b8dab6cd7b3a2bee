using System.Globalization;
using Hexad.Cluster;
using Hexad.Clustering;
using Hexad.Control;
using Hexad.Searching;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>/metrics: what INFO and CLUSTER INFO say, and the counters of the cluster that only Hexad has.</summary>
internal sealed class MetricsPage(NodeState node, ServingModule serving, ClusterModule? cluster, WebModule web)
{
    private static readonly string[] Sections =
    [
        "server", "clients", "memory", "persistence", "threads", "stats", "replication", "cpu", "commandstats", "errorstats",
        "latencystats", "cluster", "durability", "transactions", "changes", "standby", "keyspace", "tls", "search", "facts", "latency",
    ];

    /// <summary>The text of the page.</summary>
    public string Text()
    {
        var text = new MetricsText();
        text.Add("redis_up", "1");
        IInfoSections info = web.Info();
        foreach (string section in Sections) info.Write(text, section);
        if (cluster is { IsStarted: true }) Cluster(text, cluster.Machine);
        foreach (IndexReport index in info.Indexes) Index(text, index);
        Instance(text);
        // A scrape asks no other node: each has its own, and together they have the findings of the cluster.
        foreach (Finding found in new OwnObservation(node, serving, cluster, web, peers: null).Findings(CommandText.Plain))
            text.Add("hexad_finding", "1", found.Labels);
        return text.ToString();
    }

    private static void Cluster(MetricsText text, ClusterMachine machine)
    {
        foreach (string line in machine.DescribeHealth().Split("\r\n", System.StringSplitOptions.RemoveEmptyEntries))
        {
            int colon = line.IndexOf(':');
            text.Line(line[..colon], line[(colon + 1)..]);
        }

        ClusterCounters counters = machine.Counters;
        Count("elections", counters.Elections);
        Count("votes", counters.Votes);
        Count("fast_suspicions", counters.FastSuspicions);
        Count("slow_suspicions", counters.SlowSuspicions);
        Count("epoch_collisions", counters.EpochCollisions);
        Count("stale_packets", counters.StalePackets);
        Count("slot_migrations", counters.SlotTransfers);

        void Count(string what, long value) => text.Add($"hexad_cluster_{what}_total", value.ToString(CultureInfo.InvariantCulture));
    }

    private static void Index(MetricsText text, IndexReport index)
    {
        Add("documents", index.Documents);
        Add("memory_bytes", index.Bytes);
        Add("built_ratio", index.Progress);
        Add("failures_total", index.Failures);
        Add("queries_total", index.Queries);

        void Add(string what, double value) =>
            text.Add("hexad_search_index_" + what, value.ToString(CultureInfo.InvariantCulture), ("index", NodeReport.NameOf(index)));
    }

    private void Instance(MetricsText text)
    {
        string role = text.Fact("role");
        text.Add("redis_instance_info", "1", ("maxmemory_policy", text.Fact("maxmemory_policy")), ("os", text.Fact("os")),
            ("process_id", text.Fact("process_id")), ("redis_build_id", text.Fact("redis_build_id")),
            ("redis_mode", text.Fact("redis_mode")), ("redis_version", text.Fact("redis_version")), ("role", role),
            ("run_id", text.Fact("run_id")), ("tcp_port", text.Fact("tcp_port")));
        text.Add("hexad_build_info", "1", ("version", text.Fact("hexad_version")), ("commit", text.Fact("redis_git_sha1")));
        if (role == "slave")
            text.Add("redis_slave_info", "1", ("master_host", text.Fact("master_host")), ("master_port", text.Fact("master_port")),
                ("read_only", text.Fact("slave_read_only")));
        text.Add("redis_start_time_seconds", (node.StartedAt.Wall.Value / 1000).ToString(CultureInfo.InvariantCulture));
        text.Add("redis_config_maxclients", text.Fact("maxclients"));
        text.Add("redis_config_maxmemory", text.Fact("maxmemory"));
        // The threads that the node has: not every host follows the option.
        text.Line("config_io_threads", node.Host.IoThreads.Count + 1);
        CommandLog slow = serving.Observer.SlowLog;
        LoggedCall last = slow.Count > 0 ? slow.Latest(0) : default;
        text.Line("slowlog_length", slow.Count);
        text.Line("slowlog_last_id", last.Id);
        text.Add("redis_last_slow_execution_duration_seconds", (last.Amount / 1e6).ToString("0.######", CultureInfo.InvariantCulture));
    }
}
