using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Control;

/// <summary>What single nodes run out of or wait for: memory, CPU time, certificates, their data, and transactions.</summary>
internal sealed class ResourceFindings(ObservedCluster cluster, CommandText commands)
{
    internal const double NearlyFull = 0.9;

    private const double Full = 0.995, Roomy = 0.75;
    private const int SaturatedPercent = 90, StarvedPercent = 75;

    // Automatic renewals come when a third of the lifetime is left, be that hours or months. At half of that, nobody renews.
    private const int OverdueDivisor = 6;
    private const long CertificateNoteSeconds = 14 * TimeSpan.SecondsPerDay, CertificateRiskSeconds = TimeSpan.SecondsPerHour;

    private static readonly (string Kind, string Option)[] CertificateFiles =
        [("server", "tls-cert-file"), ("client", "tls-client-cert-file"), ("sni", "tls-sni-cert-file"), ("ca", "tls-ca-cert-file")];

    public IEnumerable<Finding> Of(bool isCluster) => [.. Memory(isCluster), .. Threads(), .. Certificates(), .. Waits()];

    // A replica that loads its first data is as busy as it can be, and is reported for that.
    private IEnumerable<Finding> Threads()
    {
        foreach (ObservedNode node in cluster.Reported)
        {
            long threads = node.NumericOption("io-threads") ?? node.Info.Number("io_threads") ?? 1;
            long? cpus = node.Info["io_threads_active"] == "1" ? node.Info.Number("available_cpus") : null;
            long? busyPercent = node.Info.Number("main_thread_busy_percent"), cpuPercent = node.Info.Number("main_thread_cpu_percent");
            if (cpus > 0 && threads > cpus)
            {
                yield return Finding.Risk(FindingCode.TooManyThreads, node.Address,
                    $"{node.Address} has io-threads {threads}, but may use only {cpus} of the CPUs.",
                    "The threads take turns, and calls wait for them.",
                    $"Set io-threads to at most {cpus} in the configuration file, and restart the node.");
            }

            if (busyPercent is not >= SaturatedPercent || node.IsLinkUp == false || node.IsLoading) continue;
            string remedy = cpuPercent < StarvedPercent
                ? $"The thread gets only {cpuPercent}% of a CPU, so it waits for one or for the disk. Raise the CPU limit of "
                    + "its container, or move other work off its machine."
                : $"If the machine has idle CPUs, raise io-threads (now {threads}) in the configuration file, and restart the node.";
            yield return Finding.Risk(FindingCode.ThreadSaturated, node.Address,
                $"The thread that runs the commands of {node.Address} is {busyPercent}% busy.",
                "Calls wait for each other, and the node cannot take more of them.",
                "If " + commands.ForNode(node.Host, node.Port, "SLOWLOG", "GET") + $" shows long calls, change those. {remedy} "
                + (cluster.IsSingleShard ? "Otherwise, it needs a faster CPU, or a sharded cluster." : "Otherwise, add a shard."));
        }
    }

    private static double Fill(ObservedNode node, long? bytes) => (double)(bytes ?? 0) / (node.Info.Number("maxmemory") ?? 1);

    /// <summary>A node that has just refused a write is a little below its limit again, because that request is gone.</summary>
    private IEnumerable<Finding> Memory(bool isCluster)
    {
        ObservedNode[] limited = [.. cluster.Reported.Where(static node => node.Info.Number("maxmemory") > 0)];
        double average = limited.Where(static it => it.Serves).Select(static it => Fill(it, it.DataBytes)).DefaultIfEmpty().Average();
        foreach (ObservedNode node in limited)
        {
            double fill = Fill(node, node.UsedBytes);
            string policy = node.Info["maxmemory_policy"] ?? "noeviction";
            string use = $"Master {node.Address} uses {fill * 100:F0}% of maxmemory";
            bool keepsAll = policy == "noeviction"
                || (policy.StartsWith("volatile", StringComparison.Ordinal) && !node.Info.HasExpiringKeys);
            if (node.Serves && fill >= NearlyFull && keepsAll)
            {
                bool isByClients = ClientBuffers.AreOnlyShortage(node);
                // The room that maxmemory-clients reserves is not in use, but closed to writes.
                bool isFull = fill >= Full || node.WriteError.Split(' ')[0] == "OOM";
                yield return new Finding(isFull ? Severity.Fault : Severity.Risk, FindingCode.MemoryFull, node.Address,
                    $"{use}, and can evict no keys ({policy}).",
                    "At the limit, it refuses writes with the error OOM." + ClientBuffers.Breakdown(node),
                    isByClients ? ClientBuffers.RemedyFor(node, commands, isCluster) : RoomForData(node, isCluster, average));
                if (isByClients) continue;
            }
            else if (node.Serves && Fill(node, node.DataBytes) >= NearlyFull && average < Roomy)
            {
                yield return Finding.Note(FindingCode.UnevenMemory, node.Address, $"{use}, and the average is {average * 100:F0}%.",
                    "It evicts keys while other shards have room.",
                    GroupLoad.FillingMemoryOf(node) is { } filling ? filling.Advice : (Remedy)Rebalance());
            }

            if (ClientBuffers.AreLarge(node)) yield return ClientBuffers.Note(node, ClientBuffers.RemedyFor(node, commands, isCluster));
        }
    }

    private Remedy RoomForData(ObservedNode master, bool isCluster, double averageFill)
    {
        GroupLoad? filling = GroupLoad.FillingMemoryOf(master);
        AdvisedCommand raise = isCluster ? commands.ForCluster("call", cluster.Any, "CONFIG", "SET", "maxmemory", Placeholder.Bytes)
            : commands.ForNode(master.Host, master.Port, "CONFIG", "SET", "maxmemory", Placeholder.Bytes);
        return (filling is null ? $"Delete keys, {(cluster.IsSingleShard ? "" : "add a shard, ")}or raise the limit: "
                : $"{filling.Advice} Or raise the limit: ")
            + raise.If(Precondition.Chosen)
            + ". For a cache, set maxmemory-policy to allkeys-lru, which deletes keys to make room."
            + (averageFill < Roomy && filling is null ? " Or move slots to the shards that have room: " + Rebalance() : "");
    }

    private AdvisedCommand Rebalance() => commands.ForCluster("rebalance", cluster.Any, commands.Option("by"), "memory");

    private IEnumerable<Finding> Certificates()
    {
        foreach (ObservedNode node in cluster.Reported.Where(static node => node.Info.Number("tls_renewal_refused") == 1))
        {
            yield return Finding.Risk(FindingCode.RenewalRefused, node.Address, $"{node.Address} cannot use its new TLS files.",
                "It keeps the old certificate, which will expire.",
                "Put good files there. The log of the node, or of its machine's service, has the reason.");
        }

        static bool HasSni(ObservedNode node) => node.Info["tls_sni_cert_serial"] is not null;
        if (cluster.Reported.Any(HasSni) && Where(static node => !HasSni(node)) is [_, ..] lacking)
        {
            yield return Finding.Risk(FindingCode.OptionDiffers, "tls-sni-cert-file",
                $"The certificate for clients that other nodes have is missing on {lacking}.",
                "Clients that trust only its CA cannot connect there.",
                "Set tls-sni-cert-file there. On a machine of 'hexad create', use 'hexad certificate'.");
        }

        foreach ((string kind, string option) in CertificateFiles)
        {
            long? SecondsLeft(ObservedNode node) =>
                node.Info[$"tls_{kind}_cert_serial"] is null or "none" ? null : node.Info.Number($"tls_{kind}_cert_expires_in_seconds");
            bool IsOverdue(ObservedNode node) =>
                SecondsLeft(node) < node.Info.Number($"tls_{kind}_cert_usual_lifetime_seconds") / OverdueDivisor;
            ObservedNode[] nodes = [.. cluster.Reported.Where(node => SecondsLeft(node) < CertificateNoteSeconds).OrderBy(SecondsLeft)];
            if (nodes.Min(SecondsLeft) is not { } seconds) continue;
            (Severity severity, string state) = seconds <= 0 ? (Severity.Fault, "has expired")
                : seconds < CertificateRiskSeconds ? (Severity.Risk, $"expires in {seconds / TimeSpan.SecondsPerMinute} min")
                : (nodes.Any(IsOverdue) ? Severity.Risk : Severity.Note, $"expires in {seconds / TimeSpan.SecondsPerHour} h");
            yield return new Finding(severity, FindingCode.CertificateExpires, option,
                $"The certificate in {option} of {Diagnosis.Addresses(nodes)} {state}.", "After that, new TLS connections fail.",
                "Renew it. Machines of 'hexad create' and nodes with tls-auto-reload-interval read it by themselves; send others SIGHUP.");
        }
    }

    private IEnumerable<Finding> Waits()
    {
        if (Where(static node => node.Info.Number("txn_oldest_record_ms") >= OpenRecord.OldMs) is [_, ..] locked)
        {
            yield return Finding.Fault(FindingCode.OpenTransaction, locked, $"A transaction stays open on {locked}.",
                "Calls wait for the slots that it has locked.", "See what it waits for: "
                + (commands.UsesVerbs ? commands.ForMachine(MachineVerbs.Recover, "--dry-run")
                    : commands.ForCluster("check", cluster.Any)));
        }

        foreach (ObservedNode node in cluster.Reported.Where(static node => node.IsDamaged))
        {
            yield return Finding.Risk(FindingCode.Loading, node.Address, $"{node.Address} does not load {node.Info["damaged_file"]}.",
                "That file is damaged, and clients get LOADING.",
                commands.IsOnMachine ? "'hexad status' on its machine lists the next steps." : "See docs/by-hand/recovery.md.");
        }

        if (Where(static node => node.Info["loading"] == "1" && !node.IsDamaged) is not [_, ..] loading) yield break;
        yield return Finding.Risk(FindingCode.Loading, loading, $"Data is being loaded on {loading}.", "Clients get LOADING.", "Wait.");
    }

    private string Where(Func<ObservedNode, bool> holds) => Diagnosis.Addresses(cluster.Reported.Where(holds));
}
