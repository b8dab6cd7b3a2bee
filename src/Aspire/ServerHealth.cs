using System;
using System.Collections.Generic;
using System.Linq;
using System.Net.Http;
using System.Threading;
using System.Threading.Tasks;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Hexad.Hosting.Aspire;

/// <summary>Servers are healthy if each of them that was not stopped serves clients.</summary>
internal sealed class ServerHealth(IReadOnlyList<HexadResource> servers, ResourceNotificationService states) : IHealthCheck
{
    // The client of the app host may repeat requests for seconds, and logs each of them. A proxy cannot reach the servers.
    private static readonly HttpClient client = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(2) };

    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        IEnumerable<HexadResource> running = servers.Where(IsWanted);
        string?[] faults = await Task.WhenAll(running.Select(node => Fault(node, cancellationToken))).ConfigureAwait(false);
        string[] broken = [.. faults.OfType<string>()];
        return faults.Length == 0 ? HealthCheckResult.Unhealthy("It was stopped.")
            : broken.Length == 0 ? HealthCheckResult.Healthy()
            : HealthCheckResult.Unhealthy(string.Join("; ", broken));
    }

    private bool IsWanted(HexadResource node) =>
        !states.TryGetCurrentState(node.Name, out ResourceEvent? state)
            || !KnownResourceStates.TerminalStates.Contains(state.Snapshot.State?.Text);

    private async Task<string?> Fault(HexadResource node, CancellationToken cancellation)
    {
        try
        {
            using HttpResponseMessage response =
                await client.GetAsync($"http://{HexadOptions.Host}:{node.DashboardPort}/health/ready", cancellation).ConfigureAwait(false);
            return response.IsSuccessStatusCode ? null
                : $"{node.Name}: {(await response.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false)).Trim()}";
        }
        catch (Exception fault) when (fault is HttpRequestException or TaskCanceledException && !cancellation.IsCancellationRequested)
        {
            return $"{node.Name} does not answer";
        }
    }
}
