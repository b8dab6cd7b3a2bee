using System;
using System.Collections.Generic;
using System.Linq;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

/// <summary>
/// The settings of a source on which applications depend: its eviction policy, its encodings, its notifications and its users. Missing
/// notifications cause no error, so they are added without being asked for.
/// </summary>
internal sealed class ImportedSettings
{
    private const string Policy = "maxmemory-policy", Notifications = "notify-keyspace-events";

    private const string ClassesOfAll = "g$lshzxetd";

    private readonly ClusterRequest _request;

    // Null where the source does not show it.
    private readonly (string Name, string? Value)[] _options;
    private readonly Dictionary<string, string>? _encodings;
    private readonly Reply? _users;
    private readonly bool _mayHaveListeners;
    private bool _setsEncodings;

    public ImportedSettings(ScannedServer source, ClusterRequest request)
    {
        _request = request;
        _options = [(Policy, InfoText.Field(source.Info, "maxmemory_policy")), (Notifications, OptionOf(source.Node, Notifications))];
        _encodings = EncodingOptions.Of(source.Node);
        _users = source.AskIfAllowed("ACL", "LIST");
        _mayHaveListeners = _options[1].Value is null && HasHadSubscribers(source);
    }

    // With only the flags of redis-cli, an import changes no option.
    private bool AddsEvents => !_request.WithSettings && (_request.Follow || _request.Import.TakesAllDatabases);

    /// <summary>Names what differs on any node, and what cannot be compared.</summary>
    public void Compare(ClusterMap map, ClusterLog log, ImportFindings findings)
    {
        List<string> unknown = [];
        SettingDifference[] all = [.. NodesOf(map).SelectMany(node => DifferencesOf(node, unknown)).DistinctBy(static it => it.Text)];
        foreach ((string code, string text, string[]? command) in all)
        {
            if (command is null) findings.Add(code, ImportSeverity.Warning, text);
            else if (_request.WithSettings) findings.Add(code, ImportSeverity.Note, $"{text} It is copied.");
            else findings.Add(code, ImportSeverity.Warning, $"{text} To copy it, add {log.Option("with-settings")}.");
        }

        // Applications do not notice these, and the estimate allows for them.
        string outcome = _request.WithSettings ? "It is copied." : $"To copy it, add {log.Option("with-settings")}.";
        foreach (string text in NodesOf(map).SelectMany(EncodingDifferencesOf).Distinct())
            findings.Add("option-differs", ImportSeverity.Note, $"{text} {outcome}");
        if (AddsEvents && NodesOf(map).Any(node => EventsLackedBy(node).Length > 0))
            findings.Add("option-differs", ImportSeverity.Note, $"{Notifications} is \"{_options[1].Value}\" at the source. It is copied.");
        if (WhyIncomplete(map, unknown, log) is { } gap) findings.Add("settings-not-copied", ImportSeverity.Obstacle, gap);
        if (unknown.Count > 0)
        {
            findings.Add("settings-unknown", ImportSeverity.Unknown,
                $"whether these differ, since CONFIG GET or ACL LIST is refused: {string.Join(", ", unknown.Distinct())}.");
        }
    }

    /// <summary>Why a copy of the settings would leave some out; null if it would not.</summary>
    public string? WhyIncomplete(ClusterMap map, ClusterLog log)
    {
        List<string> unknown = [];
        DifferencesOf(map.Nodes[0], unknown);
        return WhyIncomplete(map, unknown, log);
    }

    /// <summary>For an import that copies the other settings only after its keys.</summary>
    public PlanStep[] EncodingSteps(ClusterMap map, ClusterLog log)
    {
        PlanStep[] steps = _request.WithSettings ? EncodingOptions.Steps(map, _encodings ?? [], log) : [];
        _setsEncodings |= steps.Length > 0;
        return steps;
    }

    /// <summary>Copies what differs and can be copied. It can be repeated.</summary>
    public void CopyTo(ClusterMap map, ClusterLog log)
    {
        if (!_request.WithSettings && !(AddsEvents && NodesOf(map).Any(node => EventsLackedBy(node).Length > 0))) return;
        bool areShared = FactsCommands.SharesSettings(map.Nodes[0]);
        if (!areShared && map.Missing.FirstOrDefault() is { } missing)
            throw new ImportException($"The settings are not copied, since each node needs them. {map.WhyMissing(missing, log.Commands)}");
        int count = 0;
        List<string> refusals = [];
        if (EncodingSteps(map, log) is [_] && EncodingOptions.SetOn(map, _encodings!) is { } error) refusals.Add(error);
        foreach (ClusterNode node in NodesOf(map))
        {
            if (AddsEvents) count += AddEvents(node, log);
            foreach ((_, string text, string[]? command) in _request.WithSettings ? DifferencesOf(node, unknown: []) : [])
            {
                if (command is null) continue;
                if (node.TryRequest(out _, out string fault, command)) count++;
                else refusals.Add($"{text} It cannot be copied: {fault}");
            }
        }

        if ((count > 0 || _setsEncodings) && !areShared)
            log.Note("*** For the copied settings to outlast a restart, run CONFIG REWRITE and ACL SAVE on all nodes.");
        if (refusals.Count == 0) return;
        throw new ImportException($"{string.Join('\n', refusals.Distinct())}\nThe other settings are copied. Set these yourself, "
            + $"and leave {log.Option("with-settings")} out.");
    }

    private static IEnumerable<ClusterNode> NodesOf(ClusterMap map) =>
        FactsCommands.SharesSettings(map.Nodes[0]) ? map.Nodes.Take(1) : map.Nodes;

    private static string? OptionOf(ClusterNode node, string name) =>
        node.TryRequest(out Reply reply, out _, "CONFIG", "GET", name) && reply.Elements is [_, var value] ? value.Text : null;

    // Applications are stopped for a scan, so their past calls count too.
    private static bool HasHadSubscribers(ScannedServer source)
    {
        string calls = source.AskIfAllowed("INFO", "commandstats")?.Text ?? "";
        return (InfoText.Field(calls, "cmdstat_subscribe") ?? InfoText.Field(calls, "cmdstat_psubscribe")) is not null
            || InfoText.Number(source.Info, "pubsub_channels") + InfoText.Number(source.Info, "pubsub_patterns") > 0;
    }

    private string? WhyIncomplete(ClusterMap map, List<string> unknown, ClusterLog log)
    {
        if (_request.WithSettings && unknown.Count > 0)
        {
            return $"{log.Option("with-settings")} cannot copy these, since the source refuses CONFIG GET or ACL LIST: "
                + $"{string.Join(", ", unknown.Distinct())}. Allow that, or set them here.";
        }

        return AddsEvents && _mayHaveListeners && NodesOf(map).Any(static node => OptionOf(node, Notifications) is "")
            ? $"The source hides {Notifications}, and has had subscribers, which may wait for its keyspace events. Here they get none. "
                + $"If that option is empty there, nothing is lost. Otherwise first run this here: CONFIG SET {Notifications} VALUE"
            : null;
    }

    private string EventsLackedBy(ClusterNode node) => _options[1].Value is [_, ..] wanted && OptionOf(node, Notifications) is { } own
        ? string.Concat(wanted.Except(own.Contains('A') ? own + ClassesOfAll : own)) : "";

    // The cluster keeps its own classes. Each letter is added alone, since a newer source may have one that Hexad lacks.
    private int AddEvents(ClusterNode node, ClusterLog log)
    {
        int count = 0;
        foreach (char letter in EventsLackedBy(node))
        {
            string own = OptionOf(node, Notifications) ?? throw new ImportException($"{node.Address} does not show {Notifications}.");
            if (node.TryRequest(out _, out string fault, "CONFIG", "SET", Notifications, own + letter)) count++;
            else if (fault.Contains("event class", StringComparison.Ordinal)) log.Warn($"*** Hexad has no keyspace events '{letter}'.");
            else throw new ImportException($"{Notifications} cannot be copied to {node.Address}: {fault}");
        }

        return count;
    }

    private IEnumerable<string> EncodingDifferencesOf(ClusterNode node) =>
        from own in _encodings is null ? [] : EncodingOptions.Of(node) ?? []
        let value = _encodings!.GetValueOrDefault(own.Key, own.Value)
        where value != own.Value
        select $"{own.Key} is \"{value}\" at the source, and \"{own.Value}\" here.";

    private List<SettingDifference> DifferencesOf(ClusterNode node, List<string> unknown)
    {
        List<SettingDifference> all = [];
        foreach ((string name, string? value) in _options)
        {
            if (value is null || OptionOf(node, name) is not { } own)
                unknown.Add(name);
            // Servers show the classes of events in different orders.
            else if (name == Notifications ? !AddsEvents && !value.ToHashSet().SetEquals(own) : value != own)
                all.Add(new("option-differs", $"{name} is \"{value}\" at the source, and \"{own}\" here.", ["CONFIG", "SET", name, value]));
        }

        if (_encodings is null) unknown.Add("the encoding options");
        if (_users is not null && node.TryRequest(out Reply users, out _, "ACL", "LIST"))
            all.AddRange(ImportedUsers.Compare(_users, users, node));
        else
            unknown.Add("the users");
        return all;
    }
}
