using System;
using System.Collections.Generic;
using System.Globalization;
using Hexad.Serving;

namespace Hexad.Web;

/// <summary>
/// Metrics in the text format of Prometheus. It is written like INFO, line by line, and makes a metric of each line with a number:
///
/// <code>
///   used_memory:1050752                 redis_memory_used_bytes 1050752
///   cmdstat_get:calls=3,usec=12,…       redis_commands_total{cmd="get"} 3
///                                       redis_commands_duration_seconds_total{cmd="get"} 0.000012
/// </code>
/// </summary>
internal sealed class MetricsText : InfoText
{
    private readonly Exposition _page = new();
    private readonly Dictionary<string, string> _facts = [];
    private readonly Dictionary<string, (string Calls, string Us)> _commands = [];

    /// <inheritdoc/>
    public override bool IsForMetrics => true;

    /// <inheritdoc/>
    public override void Section(string title)
    {
    }

    /// <inheritdoc/>
    public override void Line(string name, string value)
    {
        if (After("cmdstat_", name) is { } command) Command(command, Fields(value));
        else if (After("errorstat_", name) is { } code) Add("redis_errors_total", Fields(value)["count"], ("err", code));
        else if (After("latency_percentiles_usec_", name) is { } timed) Latencies(timed, value);
        else if (After("latency_", name) is { } wait) LatencyMetrics.Add(_page, wait, Fields(value));
        else if (After("durability_", name) is { } field) DurabilityMetrics.Add(_page, field, value);
        else if (After("txn_", name) is { } figure) TransactionMetrics.Add(_page, figure, value);
        else if (After("changes_", name) is { } ofLog) ChangeMetrics.Add(_page, ofLog, value);
        else if (After("facts_", name) is { } fact) ChangeMetrics.AddFact(_page, fact, value);
        else if (After("standby_", name) is { } ofStandby) StandbyMetrics.Add(_page, ofStandby, value);
        else if (After("key_group_", name) is { } group) KeyGroup(group, Fields(value));
        else if (After("copying_script_", name) is { } script) CopyingScript(script, Fields(value));
        else if (After("io_thread_", name) is { } thread) Thread(thread, Fields(value));
        else if (name is "main_thread_cpu_percent" or "main_thread_busy_percent" or "available_cpus") Add("hexad_" + name, value);
        // The value alone does not tell: master_host may be any text.
        else if (After("db", name) is not null && After("keys=", value) is not null) Database(name, Fields(value));
        else if (After("slave", name) is not null && After("ip=", value) is not null) Replica(Fields(value));
        else Plain(name, value);
    }

    /// <summary>Adds a value of a metric.</summary>
    public void Add(string name, string value, params ReadOnlySpan<(string Name, string Value)> labels) => _page.Add(name, value, labels);

    /// <summary>A fact from a line that has no number, such as "redis_version"; empty if there was none.</summary>
    public string Fact(string name) => _facts.GetValueOrDefault(name, "");

    /// <inheritdoc/>
    public override string ToString() => _page.ToString();

    private void Plain(string name, string value)
    {
        _facts[name] = value;
        // Hexadecimal digits can look like any number. The commit is a label of hexad_build_info.
        if (name is "redis_git_sha1") value = "0";
        if (value is "ok" or "err" or "fail") value = value == "ok" ? "1" : "0";
        if (name is "master_link_status") (name, value) = ("master_link_up", value == "up" ? "1" : "0");
        bool isAboutPrimary = name is "master_link_up" or "master_last_io_seconds_ago" or "master_sync_in_progress" or "slave_repl_offset";
        if (isAboutPrimary) Add(MetricNames.Of(name), value, ("master_host", Fact("master_host")), ("master_port", Fact("master_port")));
        else Add(MetricNames.Of(name), value);
    }

    private void KeyGroup(string group, Dictionary<string, string> fields)
    {
        Add("hexad_key_group_keys", fields["keys"], ("group", group));
        Add("hexad_key_group_bytes", fields["bytes"], ("group", group));
        Add("hexad_key_group_calls_total", fields["calls"], ("group", group));
    }

    private void CopyingScript(string script, Dictionary<string, string> fields)
    {
        Add("hexad_copying_script_calls_total", fields["calls"], ("script", script));
        Add("hexad_copying_script_bytes_total", fields["bytes"], ("script", script));
    }

    private void Command(string command, Dictionary<string, string> fields)
    {
        (string, string) label = ("cmd", command);
        _commands[command] = (fields["calls"], fields["usec"]);
        Add("redis_commands_total", fields["calls"], label);
        Add("redis_commands_duration_seconds_total", Scaled(fields["usec"], 1e-6), label);
        Add("redis_commands_rejected_calls_total", fields["rejected_calls"], label);
        Add("redis_commands_failed_calls_total", fields["failed_calls"], label);
    }

    private void Latencies(string command, string value)
    {
        var quantiles = new Dictionary<string, string>();
        foreach ((string percentile, string us) in Fields(value)) quantiles[percentile[1..]] = us;
        (string calls, string sum) = _commands.GetValueOrDefault(command, ("0", "0"));
        _page.AddSummary("redis_latency_percentiles_usec", ("cmd", command), quantiles, sum, calls);
    }

    private void Database(string name, Dictionary<string, string> fields)
    {
        (string, string) label = ("db", name);
        Add("redis_db_keys", fields["keys"], label);
        Add("redis_db_keys_expiring", fields["expires"], label);
        Add("redis_db_avg_ttl_seconds", Scaled(fields["avg_ttl"], 1e-3), label);
    }

    private void Thread(string number, Dictionary<string, string> fields)
    {
        (string, string) label = ("thread", number);
        Add("hexad_io_thread_clients", fields["clients"], label);
        Add("hexad_io_thread_reads_total", fields["reads"], label);
        Add("hexad_io_thread_writes_total", fields["writes"], label);
    }

    private void Replica(Dictionary<string, string> fields)
    {
        ReadOnlySpan<(string, string)> labels =
            [("slave_ip", fields["ip"]), ("slave_port", fields["port"]), ("slave_state", fields["state"])];
        Add("redis_connected_slave_offset_bytes", fields["offset"], labels);
        Add("redis_connected_slave_lag_seconds", fields["lag"], labels);
    }

    private static string? After(string beginning, string name) =>
        name.StartsWith(beginning, StringComparison.Ordinal) ? name[beginning.Length..] : null;

    // "calls=3,usec=12"
    private static Dictionary<string, string> Fields(string value)
    {
        var fields = new Dictionary<string, string>();
        foreach (string field in value.Split(','))
        {
            int equals = field.IndexOf('=', StringComparison.Ordinal);
            if (equals > 0) fields[field[..equals]] = field[(equals + 1)..];
        }

        return fields;
    }

    private static string Scaled(string value, double factor) =>
        Math.Round(double.Parse(value, CultureInfo.InvariantCulture) * factor, 9).ToString("0.#########", CultureInfo.InvariantCulture);
}
