using System.Linq;
using Hexad.Client;
using Hexad.Control;

namespace Hexad.ClusterTool;

/// <summary>shared-settings and readers. Each sends one command to one node, which acts for the cluster, and can be repeated.</summary>
public sealed class FactsCommands(ClusterRequest request, ClusterLog log)
{
    /// <summary>Whether the cluster of a node keeps its users and options.</summary>
    public static bool SharesSettings(ClusterNode node) =>
        node.TryRequest(out Reply info, out _, "INFO", "facts") && InfoText.Number(info.Text, "facts_shared_settings") == 1;

    /// <summary>shared-settings host:port on|off. Returns the exit code.</summary>
    public int ShareSettings(Endpoint endpoint, string mode)
    {
        if (mode.ToLowerInvariant() is not (("on" or "off") and var word))
            return log.FailUsage($"Shared settings are on or off, not '{mode}'.");
        // A shared primary-port would lead to any node, also to one that has missed the deletion of a user.
        using ClusterMap? map = ClusterMap.From(ClusterNode.Load(endpoint, log, request.Credentials), log, request.Credentials);
        if (map is null || FactsOf(map.Nodes[0]) is null) return 1;
        ClusterNode model = map.Nodes[0];
        if (word == "off")
        {
            return Send(model, ["CLUSTER", "SETTINGS", "OFF"], "Switch shared settings off",
                "Let each node take its users and options from its own files at its next start?",
                "Shared settings are off. To keep the present values through a restart, run CONFIG REWRITE and ACL SAVE on all nodes.");
        }

        if (map.Masters.Any(static node => node.Slots.Count > 0 && node.TryAskDurability(out var status) && status is not { IsOn: true }))
            return log.Fail($"Shared settings need durable shards: {log.Commands.Tool($"durability {model.Address} on")}");
        bool isOn = SharesSettings(model);
        foreach (ClusterNode node in map.Nodes.Skip(1).Where(_ => !isOn))
            if (ConfigDifference.Of(node, model, out _) is { IsEmpty: false } other) log.Line($"{node.Address} differs ({other.Text}).");
        return Send(model, ["CLUSTER", "SETTINGS", "ON"], "Switch shared settings on",
            isOn ? null : $"Give all nodes the users and shared options of {model.Address}, and no other users?",
            "Shared settings are on. ACL and CONFIG SET on any node change them for all, and they override the configuration files.");
    }

    /// <summary>readers host:port [remove ID]. Returns the exit code.</summary>
    public int Readers(Endpoint endpoint, string[] arguments)
    {
        if (arguments is not ([] or ["remove", _])) return log.FailUsage("After the address comes nothing, or: remove ID");
        using ClusterMap? map = ClusterMap.Load(endpoint, log, request.Credentials);
        if (map is null || FactsOf(map.Nodes[0]) is not { } facts) return 1;
        if (arguments is [_, var id])
        {
            return Send(map.Nodes[0], ["CLUSTER", "READERS", "REMOVE", id], $"Remove the registration of {id}", question: null,
                $"{id} is not registered any more. If it still runs, it registers again.");
        }

        RegisteredReader[] readers = [.. RegisteredReader.AllOf(facts)];
        if (readers.Length == 0) log.Line("No backup or standby is registered.");
        foreach (RegisteredReader reader in readers)
        {
            string stored = InfoFields.NumberIn(reader.Position.Split('-')[0]) is > 0 and long stamp
                ? $"has stored {reader.Stream} up to {TimeText.Of(stamp)}" : "has no whole copy yet";
            log.Line($"{reader.Kind} {reader.Id}: {stored}, last heard {reader.IdleMs / 1000} s ago");
            if (!log.Commands.UsesVerbs) continue;
            log.Report.Add("reader", ("id", reader.Id), ("type", $"{reader.Kind}"), ("stream", reader.Stream),
                ("position", reader.Position), ("idle_ms", reader.IdleMs));
        }

        return 0;
    }

    private InfoFields? FactsOf(ClusterNode node)
    {
        if (!node.Ask(out Reply info, "INFO", "facts")) return null;
        var facts = new InfoFields(info.Text);
        if (facts["facts_version"] is not null) return facts;
        log.Fail($"{node.Address} is another server.");
        return null;
    }

    private int Send(ClusterNode node, string[] arguments, string text, string? question, string result)
    {
        var step = new PlanStep(request.Command, text, () => node.Do(arguments)) { Facts = [("node", node.Address), ("id", node.Id)] };
        int exitCode = new PlanRun(request, log).Run(new Plan([step]) { Question = question });
        if (exitCode == 0 && !request.DryRun) log.Good($"[OK] {result}");
        return exitCode;
    }
}
