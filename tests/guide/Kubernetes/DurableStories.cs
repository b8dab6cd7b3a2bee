using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using System.Threading.Tasks;
using Hexad.Client;
using Hexad.Processes;
using k8s.Models;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>The chart durable-hexad. scripts/test-kubernetes runs this with reused addresses, and a DNS cache of 30 s.</summary>
public sealed class DurableStories
{
    private static readonly int[] All = [0, 1, 2];

    [Fact(Explicit = true)]
    public void No_write_is_lost_in_updates_drains_and_the_loss_of_pods_and_volumes() => DurableRelease.Run("days", static release =>
    {
        (Story story, Tenant tenant) = (release.Story, release.Tenant);
        release.Change("install");
        RunJobs(release);
        const string Pings = "hexad cli -h hexad --no-auth-warning -a $(cat /etc/hexad/secrets/password) ping";
        Assert.All(All, pod => Assert.Equal("PONG\n", release.Type(pod, $"for i in 1 2 3 4 5 6; do {Pings}; done | uniq")));
        Assert.Equal(3, All.Select(pod => release.Type(pod, "hexad cli -p 6380 config get availability-zone")).Distinct().Count());
        release.Change("update to more memory", "memory=2Gi");
        Assert.Contains($"{1536L << 20}", release.Type(1, "hexad cli config get maxmemory"));
        release.Step("roll back", () => story.Complete(tenant.Helm("rollback", "hexad", "--timeout=15m")));
        Assert.Contains($"{624L << 20}", release.Type(1, "hexad cli config get maxmemory"));
        release.Step("drain a host", () => release.Replace([0], () => tenant.Kubectl($"drain {story.Pods[0].Definition.Spec.NodeName}")));
        release.Step("delete all pods", () => release.Replace(All, () => tenant.Kubectl("delete pod --selector app=hexad")));
        release.Step("kill all pods", () => release.Replace(All, () => release.Kill(All)));
        release.Step("each pod loses its volume once the former is ready", () => Array.ForEach(All, pod =>
        {
            release.LoseVolumes(pod);
            tenant.Await(() => story.Pods[pod].Get("metrics", "/health/synced")?.Status == HttpStatusCode.OK, "it is ready");
        }));
    });

    [Theory(Explicit = true)]
    [InlineData(0, 624)]
    [InlineData(500, 768)]
    public void The_last_release_is_upgraded_and_keeps_the_memory_that_its_data_needs(int dataMegabytes, long nodeMegabytes) =>
        DurableRelease.Run($"upgrade{dataMegabytes}", release =>
        {
            release.Step("install the last release", () => release.Story.Complete(release.Tenant.Helm("install", "hexad",
                Chart.DurableOfLastRelease(), "--timeout=15m", $"--set=image.tag={Launch.LastReleaseTag}")));
            release.Type(0, $"for i in $(seq {dataMegabytes / 10}); do hexad cli setrange ballast$i 10485759 x; done");
            release.Change("upgrade", "image.tag=latest");
            string line = EarlierReleases.InfoLineOf(SourceTree.Hexad);
            Assert.All(All, pod => Assert.Contains(line, release.Type(pod, "hexad cli -p 6380 info server")));
            Assert.Contains($"{nodeMegabytes << 20}", release.Type(1, "hexad cli config get maxmemory"));
            Assert.Equal(dataMegabytes > 0, release.Type(1, "hexad status").Contains("Give each 1168 MB"));
            release.Step("lose a volume", () => release.LoseVolumes(0));
        });

    [Fact(Explicit = true)]
    public void One_pod_grows_to_five_and_shrinks_to_three() => DurableRelease.Run("sizes", static release =>
    {
        release.Change("install one pod with a backup", ["pods=1", .. release.Backup]);
        string backup = BackupOf(release);
        release.Step("evict it", () => release.Replace([0], () =>
            release.Tenant.Kubectl($"drain {release.Story.Pods[0].Definition.Spec.NodeName}")));
        release.Change("grow to 2", "pods=2");
        release.Step("kill the second", () =>
        {
            release.Tenant.MakePending(1, kills: true);
            release.Story.AwaitWrites();
            release.Tenant.EndPending(1);
        });
        release.Change("grow to 3", "pods=3");
        Pod first = release.Story.Pods[0];
        release.Change("grow to 5", "pods=5");
        release.Story.AssertRefused("hexad-pre-upgrade", "keeps at least as many", "pods=1", "patienceSeconds=30");
        release.Change("shrink to 3", "pods=3");
        release.Change("grow to 4, onto an old volume", "pods=4");
        Assert.Same(first, release.Story.Pods[0]);
        Assert.Equal(backup, BackupOf(release));
        release.Type(0, "hexad backup --check --key-file /etc/hexad/secrets/backup.key");
    });

    [Fact(Explicit = true)]
    public void Five_pods_reshard_their_single_shard() => DurableRelease.Run("reshard", static release =>
    {
        release.Change("install five pods", "pods=5");
        release.Step("reshard", () => Assert.Contains("Shards: 2 of 2", release.Type(0, "hexad scale --shards 2 --replicas 1 --yes")));
    });

    [Fact(Explicit = true)]
    public void Rendered_manifests_are_applied_twice() => DurableRelease.Run("rendered", static release =>
    {
        string Apply()
        {
            string manifests = release.Tenant.Helm("template", "hexad", Chart.DurableFolder).Output;
            return release.Tenant.Site.Plane.Run("kubectl", ["diff", "--namespace=rendered", "--filename=-"], manifests) is var difference
                && release.Tenant.Site.Plane.Run("kubectl", ["apply", "--namespace=rendered", "--filename=-"], manifests).Code == 0
                ? difference.Output + difference.Error : throw new InvalidOperationException("The manifests are refused");
        }

        release.Step("apply", () => Assert.NotEmpty(Apply()));
        Dictionary<int, Pod> pods = release.Story.Pods;
        release.Step("apply again", () => Assert.Empty(Apply()));
        Assert.Equal(pods, release.Story.Pods);
    });

    [Fact(Explicit = true)]
    public void An_update_with_certificates_and_users_waits_for_a_pending_pod() => DurableRelease.Run("secure", static release =>
    {
        (Story story, Tenant tenant) = (release.Story, release.Tenant);
        using var authority = new Certificates();
        story.Client = new Credentials("shop", release.Secrets["shop-password"]) { Tls = AddCertificate(tenant, authority) };
        release.Change("install", "tls.required=true", "tls.secret=certificate", "tls.privateAuthority=true", "users.shop=application",
            "users.monitor=monitoring");
        string login = Convert.ToBase64String(Encoding.UTF8.GetBytes($"monitor:{release.Secrets["monitor-password"]}"));
        string trusted = story.Pods[0].Exec("cat /data/ca.crt").Output;
        Assert.Contains("redis_up 1", story.Pods[1].Get("metrics", "/metrics", $"Basic {login}", trusted)?.Text);
        release.Step("update with one pod Pending", () =>
        {
            tenant.MakePending(0);
            Dictionary<int, Pod> running = story.Pods;
            Task helm = Task.Run(() => story.Change(["tls.plainPort=true", .. release.Backup]));
            tenant.Await(() => helm.IsCompleted || tenant.LogOf("hexad-pre-upgrade").Contains("would stop a second"), "the hook waits");
            Assert.DoesNotContain(running.Values, static pod => pod.IsDeleted);
            tenant.EndPending(0);
            helm.Wait();
        });
        Assert.Contains("s3://backups/secure", release.Type(2, "hexad status"));
    });

    [Fact(Explicit = true)]
    public void The_tasks_of_the_README_work_in_a_pod() => DurableRelease.Run("tasks", static release =>
    {
        string hub = release.Tenant.Site.Network.Hub;
        using Process redis = Shell.Start("redis-server", ["--port", "7001", "--protected-mode", "no", "--save", "", "--dir", "/run"]);
        release.Story.Change(release.Backup);
        release.Type(0, $"redis-cli -h {hub} -p 7001 set old 1 && hexad status --wait 300 && hexad import redis://{hub}:7001");
        release.Type(1, "hexad import --cut-over --yes && hexad cli get old | grep 1");
        release.Type(2, "hexad status --wait 120 && hexad backup --now");
        release.Type(2, "hexad cli flushall && hexad restore --before-flush --merge --yes");
        release.Step("install, import, and undo a FLUSHALL", () => release.Type(2, "hexad cli get old | grep 1"));
        Assert.Contains("hexad.tasks.svc", release.Type(0, "hexad connect"));
        release.Step("other verbs", () =>
        {
            release.Type(0, "hexad scale");
            Assert.Contains("machines", release.Type(0, "hexad scale --shards 2 --yes", exitCode: 1));
            Assert.Contains("at each start", release.Type(0, "hexad address 10.44.200.1", exitCode: 1));
            release.Type(1, "hexad service restart --yes");
            release.Type(2, $"redis-cli -h {hub} -p 7001 config set min-replicas-to-write 0");
            release.Type(2, $"hexad export redis://{hub}:7001 --exact --snapshot --yes");
        });
        release.Step("a changed password is reported, and rotated", () =>
        {
            release.Type(0, "hexad rotate secrets");
            release.SetSecret("join-key", Guid.NewGuid().ToString("N"));
            release.Tenant.Await(() => release.Story.Pods[1].Exec("hexad status").Output.Contains("rotate join-key"), "it is reported");
            release.Type(1, "hexad rotate join-key");
        });
        release.Step("a stolen pod is locked out, and replaced", () => release.Story.WithoutClients(() => LockOut(release)));
    });

    [Fact(Explicit = true)]
    public void A_second_release_follows_and_takes_the_writes() => DurableRelease.Run("east", static east =>
    {
        east.Change("install");
        DurableRelease.Run("west", west =>
        {
            west.SetSecret("password", east.Secrets["password"]);
            west.SetSecret("standby-token", east.Type(0, "hexad token").Trim());
            east.Step("install a standby", () => west.Story.Change("standby=true"));
            east.Step("switch there and back", () => east.Story.WithoutClients(() =>
            {
                west.Type(0, "hexad status --wait 300 && hexad switch --yes && hexad cli set region west");
                east.Type(1, "hexad status --wait 300 && hexad switch --yes && hexad cli get region | grep west");
            }));
        });
    });

    [Fact(Explicit = true)]
    public void Lost_volumes_are_recovered_or_restored() => DurableRelease.Run("losses", static release =>
    {
        (Story story, Tenant tenant) = (release.Story, release.Tenant);
        release.Change("install", release.Backup);
        release.Step("two volumes are lost", () =>
        {
            release.LoseVolumes(0, 2);
            tenant.Await(() => tenant.LogOf("hexad-0").Contains("recover"), "the pod names the next step");
            release.Type(1, "hexad recover --catch-up --yes");
        });
        release.Step("all volumes are lost, and the backup has all writes", () => story.WithoutClients(() =>
        {
            // The recovery has left a gap, so the restore needs a choice.
            release.Type(0, "hexad backup --now");
            string end = release.Type(0, "hexad backup --list | grep '^ *from' | tail -n 1").Split(" to ")[1].Split(' ', ',', '\n')[0];
            release.LoseVolumes(All);
            tenant.Await(() => tenant.LogOf("hexad-0").Contains("--existing-backup restore"), "the first pod asks");
            Outcome helm = tenant.Helm("upgrade", "hexad", Chart.DurableFolder, "--reuse-values", "--no-hooks",
                "--set=backup.existing=restore", $"--set=backup.restoreUntil={end}");
            Assert.True(helm.Code == 0, helm.ToString());
            release.Replace([0], () => tenant.Kubectl("delete pod hexad-0"));
        }));
    });

    private static void LockOut(DurableRelease release)
    {
        const string Command = "hexad rotate --stolen hexad-2.hexad-pods.tasks.svc";
        release.Tenant.MakePending(2);
        string code = Regex.Match(release.Type(0, Command, exitCode: 1), "--confirm [0-9a-f]+").Value;
        release.Type(0, $"{Command} {code}");
        string output = release.Type(0, "hexad connect --show-password --json");
        release.SetSecret("password", Regex.Match(output, "\"password\": ?\"([0-9a-f]+)").Groups[1].Value);
        release.SetSecret("join-key", Guid.NewGuid().ToString("N"));
        release.Tenant.Await(() => release.Story.Pods[0].Exec("cat /etc/hexad/secrets/join-key").Output.Trim()
            == release.Secrets["join-key"], "the pod has the new Secret");
        release.Type(0, "hexad rotate join-key");
        release.Story.Client = new Credentials(null, release.Secrets["password"]);
        release.Tenant.Kubectl("delete --wait=false pvc data-hexad-2");
        release.Tenant.EndPending(2);
        release.Type(0, "hexad backup off --yes");
    }

    private static string BackupOf(DurableRelease release) => release.Type(0, "hexad backup --list | grep -o 'from [^ ]*'");

    private static ClientTls? AddCertificate(Tenant tenant, Certificates authority)
    {
        (string certificate, string key) = authority.Issue("node", host: $"hexad.{tenant.Name}.svc");
        tenant.AddSecret("certificate", ("tls.crt", File.ReadAllText(certificate)), ("tls.key", File.ReadAllText(key)),
            ("ca.crt", File.ReadAllText(authority.Authority)));
        var tls = new TlsArguments();
        string[] options = ["--tls", "--cacert", authority.Authority, "--sni", $"hexad.{tenant.Name}.svc"];
        for (int at = 0; at < options.Length; at++) Assert.True(tls.TryTake(options, ref at));
        return tls.Result;
    }

    private static void RunJobs(DurableRelease release)
    {
        Outcome outcome = Shell.Run("env", ["-C", SourceTree.PathTo("tests/tools/Applications"), "node", "-e", """
            const { Queue, Worker } = require('bullmq');
            const connection = { host: process.argv[1], password: process.argv[2] };
            let done = 0;
            new Worker('mail', async () => {}, { connection }).on('completed', () => ++done === 100 && process.exit(0));
            new Queue('mail', { connection }).addBulk(Array.from({ length: 100 }, (_, number) => ({ name: 'send', data: { number } })));
            """, $"hexad.{release.Tenant.Name}.svc", release.Secrets["password"]], limitMs: 180_000);
        Assert.True(outcome.Code == 0, outcome.ToString());
    }
}
