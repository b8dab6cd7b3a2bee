using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using Hexad.Client;

namespace Hexad.Up;

/// <summary>
/// The commands that a user may want to run next, for the current state of the cluster. Each works as it is printed: it names a node that
/// is alive, and this program as the user started it.
/// </summary>
/// <param name="Program">The program as the user started it.</param>
/// <param name="Folder">The option that names the directory of the cluster; empty if it is the default.</param>
public sealed record Hints(string Program, string Folder)
{
    /// <summary>The URL of the dashboard, by the address of each instance that has one.</summary>
    public IReadOnlyDictionary<string, string> DashboardUrls { get; init; } = new Dictionary<string, string>();

    /// <summary>The hints for a cluster in this state. <paramref name="isAttached"/>: the program that shows them keeps running.</summary>
    public IReadOnlyList<string> For(ClusterStatus status, bool isAttached)
    {
        var hints = new List<string>();
        if (status.LastFailover is { } failover) hints.Add($"Last failover:     {failover}");
        hints.AddRange(status.Stops);
        StatusRow? alive = status.Rows.FirstOrDefault(r => r.IsHealthy);
        if (alive is not null)
        {
            int colon = alive.Address.LastIndexOf(':');
            if (status.IsSingleShard) hints.AddRange(Entrances(status));
            else hints.Add($"Connect:           {Program} cli -c -h {alive.Address[..colon]} -p {alive.Address[(colon + 1)..]}");
            if (status.IsDurable) hints.Add($"Check durability:  {Program} cli --cluster check {alive.Address}");
        }

        // If possible, a node that outlives the proposed kill.
        if (status.Rows.Where(r => r.Pid is not null && DashboardUrls.ContainsKey(r.Address)).MinBy(r => r == Victim(status)) is { } shown)
            hints.Add($"Dashboard:         {DashboardUrls[shown.Address]}");
        if (status.Rows.Any(r => r is { IsInstance: true, Pid: null })) hints.Add($"Restart the node:  {Program} up --detach{Folder}");
        else if (Victim(status) is { } victim)
            hints.Add($"Watch a failover:  {ServerProcess.KillCommand(victim.Pid)}   (the primary {victim.Address})");
        hints.Add($"Stop the cluster:  {(isAttached ? "Ctrl-C" : $"{Program} down{Folder}")}");
        return hints;
    }

    /// <summary>
    /// The hints for a program as the user typed it. A relative path such as <c>out/hexad</c> works only in the current directory, so the
    /// hints may rely on it, too. All others also work in another terminal: there, a relative --dir would create a second cluster.
    /// </summary>
    public static Hints Of(string program, string folder, string defaultFolder)
    {
        string here = Directory.GetCurrentDirectory() + "/";
        bool isRelative = program.Contains('/') && !Path.IsPathRooted(program) && folder.StartsWith(here, StringComparison.Ordinal);
        if (!isRelative) return new Hints(program, $" --dir {Invocation.Word(folder)}");
        return new Hints(program, folder == Path.GetFullPath(defaultFolder) ? "" : $" --dir {Invocation.Word(folder[here.Length..])}");
    }

    /// <summary>The ways to the primary of a single shard. The first hint names a replica, which outlives the proposed kill.</summary>
    private IEnumerable<string> Entrances(ClusterStatus status)
    {
        StatusRow[] rows = [.. status.Rows.Where(static r => r.IsInstance)];
        static Endpoint At(StatusRow row, Func<int, int> port) =>
            Endpoint.TryParse(row.Address, out Endpoint at) ? new Endpoint(at.Host, port(at.Port)) : throw new FormatException(row.Address);
        if (rows.Where(static r => r.IsHealthy).MinBy(static r => r.Role == "primary") is not { } alive) yield break;
        Endpoint entrance = At(alive, LocalPlan.PrimaryPort);
        yield return $"Connect:           {Program} cli -h {entrance.Host} -p {entrance.Port}";
        yield return $"Primary port:      {string.Join(' ', rows.Select(static r => At(r, LocalPlan.PrimaryPort)))}";
        yield return $"Sentinel port:     {string.Join(' ', rows.Select(static r => At(r, LocalPlan.SentinelPort)))}   (mymaster)";
    }

    /// <summary>An instance that is a primary with a replica, and not the node of the first hint, if there is another.</summary>
    private static StatusRow? Victim(ClusterStatus status) => status.Rows.LastOrDefault(r => r is { IsInstance: true, Role: "primary" }
        && status.Rows.Any(other => other.IsHealthy && other.Detail == $"of {r.Address}"));
}
