using System;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.Http;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Threading;
using System.Threading.Tasks;
using Hexad.Processes;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace Hexad.Guide.Kubernetes;

/// <summary>What a kubelet does for one pod: it runs, probes and stops the containers, and reports the status.</summary>
internal sealed class Pod
{
    private const int LookEveryMs = 100, RetryMs = 1000, RefreshEveryMs = 10_000;
    private const string CatchesTerminate = "grep -q '^SigCgt:.*[4-7c-f]...$' /proc/${1:?}/status";

    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(1) };

    private readonly ICoreV1Operations _core;
    private readonly PodNetwork _network;
    private readonly TaskCompletionSource _deleted = new();
    private int _sandbox, _unshare;
    private Launch? _main;
    private volatile bool _isKilled;

    public Pod(ICoreV1Operations core, PodNetwork network, V1Pod definition, string logs)
    {
        (_core, _network, Definition) = (core, network, definition);
        Log = Path.Combine(Directory.CreateDirectory(logs).FullName, $"{definition.Name()}.log");
        new Thread(Live) { IsBackground = true }.Start();
    }

    public V1Pod Definition { get; }

    public string Log { get; }

    /// <summary>Its address, once it has one.</summary>
    public string Address => _network.AddressOf(_sandbox);

    /// <summary>The process of its first container.</summary>
    public int ProcessId => ImageRoot.FirstProcessOf(_unshare);

    public bool IsDeleted => _deleted.Task.IsCompleted;

    /// <summary>What has gone wrong with a container that is meant to keep running, or with this stand-in; null if nothing has.</summary>
    public string? Fault { get; private set; }

    private V1Container Main => Definition.Spec.Containers[0];

    public void Delete() => _deleted.TrySetResult();

    /// <summary>Ends its first container at once. It stays down until the pod is deleted.</summary>
    public void Kill()
    {
        _isKilled = true;
        Shell.Signal("KILL", ProcessId);
    }

    /// <summary>As <c>kubectl exec</c>, with a line for the shell of the image.</summary>
    public Outcome Exec(string line) => ImageRoot.Exec(ProcessId, _main!.User, [.. _main.Assignments, "sh", "-c", line]);

    /// <summary>The status and the text of a page; null if there is no answer.</summary>
    public (HttpStatusCode Status, string Text)? Get(string port, string path, string? authorization = null, string? authority = null)
    {
        int number = Main.Ports.Single(named => named.Name == port).ContainerPort;
        using HttpClient? secure = authority is null ? null : Trusting(authority);
        Uri address = new UriBuilder(secure is null ? "http" : "https", Address, number, path).Uri;
        using var request = new HttpRequestMessage(HttpMethod.Get, address);
        request.Headers.ConnectionClose = true;
        if (authorization is not null) request.Headers.Add("Authorization", authorization);
        try
        {
            // At its timeout, the synchronous Send can return a response that it has disposed.
            using HttpResponseMessage response = (secure ?? Http).SendAsync(request).GetAwaiter().GetResult();
            return (response.StatusCode, response.Content.ReadAsStringAsync().Result);
        }
        catch (Exception fault) when (fault is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }

    // It checks the authority and not the name, since the certificates of these tests name no pod.
    private static HttpClient Trusting(string authority)
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.ImportFromPem(authority);
        var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.CertificateChainPolicy = policy;
        handler.SslOptions.RemoteCertificateValidationCallback =
            static (_, _, _, errors) => errors is SslPolicyErrors.None or SslPolicyErrors.RemoteCertificateNameMismatch;
        return new HttpClient(handler);
    }

    private void Live()
    {
        try
        {
            _sandbox = _network.Add();
            Report("Pending", isReady: false);
            bool hasSucceeded = (Definition.Spec.InitContainers ?? []).All(RunWithRestarts) && RunContainers();
            _network.Remove(_sandbox);
            Report(hasSucceeded ? "Succeeded" : "Failed", isReady: false);
            _deleted.Task.Wait();
            var now = new V1DeleteOptions { GracePeriodSeconds = 0, Preconditions = new V1Preconditions { Uid = Definition.Uid() } };
            UnlessGone(() => _core.DeleteNamespacedPod(Definition.Name(), Definition.Namespace(), now));
        }
        catch (Exception fault)
        {
            Fault = fault.ToString();
        }
    }

    private bool RunContainers()
    {
        Task<bool>[] running = [.. Definition.Spec.Containers.Select(container =>
            Task.Factory.StartNew(() => RunWithRestarts(container), default, TaskCreationOptions.LongRunning, TaskScheduler.Default))];
        return Task.WhenAll(running).Result.All(static hasSucceeded => hasSucceeded);
    }

    private bool RunWithRestarts(V1Container container)
    {
        string policy = Definition.Spec.RestartPolicy;
        for (; !IsDeleted; _deleted.Task.Wait(RetryMs))
        {
            if (TryPrepare(container) is not { } launch) continue;
            int code = Run(container, launch);
            bool isServer = policy == "Always" && Definition.Spec.Containers.Contains(container);
            if (_isKilled) _deleted.Task.Wait();
            else if (isServer ? code != 0 || !IsDeleted : policy == "Always" && code != 0 && !IsDeleted)
                Fault = $"{container.Name} has ended with the code {code}";
            if (IsDeleted || policy == "Never" || (code == 0 && !isServer)) return code == 0;
            if (isServer) Report("Running", isReady: false);
        }

        return false;
    }

    private Launch? TryPrepare(V1Container container)
    {
        try
        {
            return new Launch(_core, Definition, container, _network.Hub);
        }
        catch (HttpOperationException fault) when (fault.Response.StatusCode == HttpStatusCode.NotFound)
        {
            File.AppendAllText(Log, $"kubelet: {fault.Response.Content}\n");
            return null;
        }
    }

    private int Run(V1Container container, Launch launch)
    {
        File.AppendAllText(Log, $"kubelet: {DateTime.UtcNow:T} {container.Name} starts at {Address} on {Definition.Spec.NodeName}\n");
        using Process process = _network.Start(_sandbox, launch, Log);
        if (container == Main) (_unshare, _main) = (process.Id, launch);
        if (container == Main) Report("Running", isReady: container.ReadinessProbe is null);
        Watch(container, process, launch);
        // The first process of a container ignores the signal until it has a handler, which takes seconds on a busy machine.
        if (container == Main && Definition.Spec.RestartPolicy == "Always")
            Patience.Until(() => process.HasExited || ForFirstProcess(process, CatchesTerminate).Code == 0, "the server handles SIGTERM");
        // The process may have ended meanwhile, so a signal may fail.
        if (!process.HasExited) ForFirstProcess(process, "kill -TERM $1");
        if (!process.WaitForExit(TimeSpan.FromSeconds(Definition.Spec.TerminationGracePeriodSeconds!.Value)))
            ForFirstProcess(process, "kill -KILL $1");
        process.WaitForExit();
        return process.ExitCode;
    }

    private static Outcome ForFirstProcess(Process unshare, string line) =>
        Shell.Run("sh", ["-c", $"set -- $(cat /proc/{unshare.Id}/task/{unshare.Id}/children); {line}"]);

    /// <summary>Returns when the container has ended, or is to be stopped.</summary>
    private void Watch(V1Container container, Process process, Launch launch)
    {
        var clock = Stopwatch.StartNew();
        Prober? Of(V1Probe? probe) => probe is null ? null : new Prober(this, probe, clock);
        Prober? startup = Of(container.StartupProbe), liveness = Of(container.LivenessProbe), readiness = Of(container.ReadinessProbe);
        bool isReady = false;
        for (long refreshMs = RefreshEveryMs; !IsDeleted && !process.WaitForExit(LookEveryMs);)
        {
            if (clock.ElapsedMilliseconds >= refreshMs)
            {
                launch.Refresh();
                refreshMs = clock.ElapsedMilliseconds + RefreshEveryMs;
            }

            if (startup is { Verdict: not true })
            {
                if (startup.Look() == false) return;
                continue;
            }

            if (liveness?.Look() == false) return;
            if (readiness?.Look() is { } verdict && verdict != isReady) Report("Running", isReady = verdict);
        }
    }

    private void Report(string phase, bool isReady)
    {
        string now = DateTime.UtcNow.ToString("yyyy-MM-ddTHH:mm:ssZ", null);
        var status = new
        {
            phase,
            podIP = Address,
            podIPs = new[] { new { ip = Address } },
            conditions = new[] { new { type = "Ready", status = isReady ? "True" : "False", lastTransitionTime = now } },
        };
        string patch = JsonSerializer.Serialize(new { metadata = new { uid = Definition.Uid() }, status });
        UnlessGone(() =>
            _core.PatchNamespacedPodStatus(new V1Patch(patch, V1Patch.PatchType.MergePatch), Definition.Name(), Definition.Namespace()));
    }

    /// <summary>The API server removes a pod that has ended without asking, and its name may then be that of another.</summary>
    private static void UnlessGone(Action call)
    {
        try
        {
            call();
        }
        catch (HttpOperationException fault) when (fault.Response.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Conflict
            || fault.Response.Content.Contains("metadata.uid", StringComparison.Ordinal))
        {
            // There is nothing left to report on.
        }
    }

    private sealed class Prober(Pod pod, V1Probe probe, Stopwatch clock)
    {
        private double _nextSeconds = probe.InitialDelaySeconds ?? 0;
        private int _failures;

        /// <summary>Null until the probe has passed once, or has failed often enough.</summary>
        public bool? Verdict { get; private set; }

        public bool? Look()
        {
            if (clock.Elapsed.TotalSeconds < _nextSeconds) return Verdict;
            _nextSeconds = clock.Elapsed.TotalSeconds + probe.PeriodSeconds!.Value;
            _failures = pod.Get(probe.HttpGet.Port.Value, probe.HttpGet.Path)?.Status == HttpStatusCode.OK ? 0 : _failures + 1;
            if (_failures == 0 || _failures >= probe.FailureThreshold) Verdict = _failures == 0;
            return Verdict;
        }
    }
}
