using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Security.Cryptography;
using Hexad.Client;
using Hexad.Processes;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>A <see cref="Kubernetes.Story"/> of the chart durable-hexad, with its Secret and the verbs in its pods.</summary>
internal sealed class DurableRelease
{
    private const int BucketPort = 8333;

    private static readonly string BucketSecret = RandomNumberGenerator.GetHexString(40);
    private static readonly Lazy<string> Bucket = new(StartBucket);

    private DurableRelease(Story story)
    {
        (Story, Secrets["AWS_ACCESS_KEY_ID"], Secrets["AWS_SECRET_ACCESS_KEY"]) = (story, "made-up-login", BucketSecret);
        Tenant.AddSecret("hexad", [.. Secrets.Select(static entry => (entry.Key, entry.Value + "\n"))]);
        story.Client = new Credentials(null, Secrets["password"]);
    }

    public Story Story { get; }

    public Tenant Tenant => Story.Tenant;

    public Dictionary<string, string> Secrets { get; } =
        ((string[])["password", "join-key", "shop-password", "monitor-password", "backup.key"])
        .ToDictionary(static name => name, static _ => RandomNumberGenerator.GetHexString(64, lowercase: true));

    /// <summary>The values for a backup to the bucket of the site.</summary>
    public string[] Backup => [$"backup.address=s3://backups/{Tenant.Name}", $"backup.endpoint={Bucket.Value}"];

    /// <summary>Afterwards, no log may have a secret or a token.</summary>
    public static void Run(string name, Action<DurableRelease> steps) => Story.Run(name, Chart.DurableFolder, story =>
    {
        var release = new DurableRelease(story);
        steps(release);
        string logs = story.Tenant.LogOf("");
        Assert.All(release.Secrets, secret => Assert.False(logs.Contains(secret.Value, StringComparison.Ordinal), secret.Key));
        Assert.DoesNotMatch("hexad join [^T]|PRIVATE KEY", logs);
    });

    /// <summary>Does something, after which the pods must become ready and <c>status</c> OK by themselves.</summary>
    public void Step(string what, Action action) => Story.Step(what, () =>
    {
        action();
        Tenant.AwaitRest();
        Type(0, "hexad status --wait 300");
    });

    public void Change(string what, params string[] values) => Step(what, () => Story.Change(values));

    /// <summary>Runs a line in a pod, and returns all that it has printed.</summary>
    public string Type(int pod, string line, int exitCode = 0)
    {
        Outcome outcome = Story.Pods[pod].Exec($"exec 2>&1; {line}");
        File.AppendAllText(Path.Combine(Tenant.Site.Folder, $"{Tenant.Name}.typed"), $"hexad-{pod}$ {line}\n{outcome.Output}\n");
        Assert.True(outcome.Code == exitCode, $"{line}: {outcome}");
        return outcome.Output;
    }

    public void SetSecret(string name, string text) =>
        Tenant.Kubectl($$$"""patch secret hexad --patch={"stringData":{"{{{name}}}":"{{{Secrets[name] = text}}}"}}""");

    /// <summary>Deletes pods together with their volumes.</summary>
    public void LoseVolumes(params int[] pods) => Replace(pods, () =>
    {
        Tenant.Kubectl($"delete --wait=false pvc {string.Join(' ', pods.Select(static pod => $"data-hexad-{pod}"))}");
        Kill(pods);
    });

    public void Kill(params int[] pods)
    {
        Dictionary<int, Pod> running = Story.Pods;
        foreach (int pod in pods) running[pod].Kill();
        Tenant.Kubectl($"delete --wait=false pod {string.Join(' ', pods.Select(static pod => $"hexad-{pod}"))}");
    }

    /// <summary>Returns once other pods have taken the places of these.</summary>
    public void Replace(int[] pods, Action deletion)
    {
        Dictionary<int, Pod> before = Story.Pods;
        deletion();
        Tenant.Await(() => Story.Pods is var now && pods.All(pod => now.GetValueOrDefault(pod, before[pod]) != before[pod]),
            "new pods run");
    }

    private static string StartBucket()
    {
        Outcome outcome = Shell.Run("sh", ["-ec", $$"""
            mkdir /run/bucket && cd /run/bucket
            echo '{"identities": [{"name": "test", "actions": ["Admin"],
                "credentials": [{"accessKey": "made-up-login", "secretKey": "{{BucketSecret}}"}]}]}' >logins
            "$0" "$1" -s3.config logins -ip.bind 0.0.0.0 >log 2>&1 || { cat log; exit 1; }
            """, SourceTree.PathTo("tests/tools/start-bucket"), $"{BucketPort}"], limitMs: 300_000);
        Assert.True(outcome.Code == 0, outcome.ToString());
        return $"http://{Site.Shared.Network.Hub}:{BucketPort}";
    }
}
