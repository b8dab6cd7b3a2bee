using System;
using System.Diagnostics;
using System.Linq;
using System.Net;
using System.Net.Http;
using System.Threading;
using Hexad.Processes;
using k8s.Models;
using Xunit;

namespace Hexad.Guide.Kubernetes;

/// <summary>A running pod of the StatefulSet, with its probes. They run often, whatever their periods are.</summary>
internal sealed class Pod
{
    private const int UnreadyEveryMs = 50, ReadyEveryMs = 500;

    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(1) };

    private readonly Process _process;
    private readonly Thread _prober;
    private volatile bool _isReady, _isStopping;

    public Pod(V1PodTemplateSpec template, Process process, string address)
    {
        (Template, _process, Address) = (template, process, address);
        _prober = new Thread(Probe) { IsBackground = true };
        _prober.Start();
    }

    public V1PodTemplateSpec Template { get; }

    public string Address { get; }

    public int ProcessId => _process.Id;

    /// <summary>Whether Services lead to it.</summary>
    public bool IsReady => _isReady && !_isStopping;

    public bool HasCrashed => !_isStopping && _process.HasExited;

    private V1Container Container => Template.Spec.Containers[0];

    public int Port(string name) => Container.Ports.Single(port => port.Name == name).ContainerPort;

    /// <summary>The status and the text of a page; null if there is no answer.</summary>
    public (HttpStatusCode Status, string Text)? Get(string port, string path, string? authorization = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new UriBuilder("http", Address, Port(port), path).Uri);
        request.Headers.ConnectionClose = true;
        if (authorization is not null) request.Headers.Add("Authorization", authorization);
        try
        {
            using HttpResponseMessage response = Http.Send(request);
            return (response.StatusCode, response.Content.ReadAsStringAsync().Result);
        }
        catch (Exception fault) when (fault is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }

    public void Terminate()
    {
        _isStopping = true;
        Shell.Signal("TERM", _process.Id);
    }

    /// <summary>The node has to end by itself, within the grace period.</summary>
    public void AwaitExit(Func<string> logs)
    {
        if (!_process.WaitForExit(TimeSpan.FromSeconds(Template.Spec.TerminationGracePeriodSeconds!.Value)))
            Assert.Fail($"A pod does not stop.\n{logs()}");
        Assert.Equal(0, _process.ExitCode);
    }

    private void Probe()
    {
        bool Passes(V1Probe probe) => Get(probe.HttpGet.Port.Value, probe.HttpGet.Path)?.Status == HttpStatusCode.OK;
        bool hasStarted = false;
        while (!_isStopping && !_process.WaitForExit(_isReady ? ReadyEveryMs : UnreadyEveryMs))
        {
            hasStarted = hasStarted || (Passes(Container.StartupProbe) && Passes(Container.LivenessProbe));
            _isReady = hasStarted && Passes(Container.ReadinessProbe);
        }
    }
}
