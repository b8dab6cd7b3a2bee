using System;
using System.IO;
using System.Linq;
using System.Net;
using Hexad.Client;
using Hexad.Transfer;

namespace Hexad.Machines;

/// <summary>Both sides of what commands ask services before an import.</summary>
internal static class ImportRequests
{
    /// <summary>Its arguments are paths, and its reply describes each as the service sees it.</summary>
    public const string Check = "CHECK-IMPORT";

    public static string[] AnswerCheck(string[] paths) => Array.ConvertAll(paths, Describe);

    /// <summary>See <see cref="SourceAccess.WatchRequest"/>. If the service runs the import itself, it is watching already.</summary>
    public static string[] AnswerWatch(MachineDirectory machine, SourceAccess access)
    {
        if (access.Url is null) throw new MachineException("The source of a cut-over needs a URL.");
        using NodeSession node = NodeSession.ToCluster(machine);
        ImportObservation observation = ImportObservation.Read(node);
        // A repeated command may have a wrong login, which must not replace the one that has closed the source.
        if (observation.Goal is { IsActive: true } goal && (goal.Stage != ImportStage.Watching || observation.HasOpenCutOver)) return [];
        RequireKnownToAll(machine);
        ImportVerb.Order(node, observation, NewGoal(machine, node, access, ImportMethod.Stream, ImportStage.Watching));
        return [];
    }

    /// <summary>Stores the secrets, and returns a goal for this machine that names them.</summary>
    public static ImportGoal NewGoal(
        MachineDirectory machine, NodeSession node, SourceAccess access, ImportMethod method, ImportStage stage)
    {
        string address = machine.Settings.Address;
        // Machines that have loopback addresses themselves are all on one host.
        bool isLocal = access.Url is not { } url || (IsLoopback(url.Host) && !IsLoopback(address));
        return new ImportGoal(SourceSecrets.Store(machine, node, access), $"{access}", method, stage, address)
        {
            Home = isLocal ? address : null,
        };
    }

    public static bool CanServiceRead(MachineDirectory machine, string path) =>
        Peers.CallOwn(machine, Check, path) is [[_, ..] seen] && seen == Describe(path);

    /// <summary>An older service would neither take an import over nor erase its login. A silent one is not waited for.</summary>
    public static void RequireKnownToAll(MachineDirectory machine)
    {
        if (Peers.Of(machine).Find(it => IsOlder(machine, it)) is { } service)
            throw new MachineException($"The service of {service.Host} is of an older release. First upgrade and restart it.");
    }

    private static bool IsOlder(MachineDirectory machine, Endpoint service)
    {
        try
        {
            Peers.Call(machine, service, Check);
            return false;
        }
        catch (MachineException e)
        {
            return e.Message.EndsWith(ServiceProtocol.UnknownRequest, StringComparison.Ordinal);
        }
    }

    private static bool IsLoopback(string? host) => string.Equals(host, "localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(host, out IPAddress? address) && IPAddress.IsLoopback(address));

    // Empty if it cannot be read. A service with its own /tmp may have another file under the same path.
    private static string Describe(string path)
    {
        if (!Path.IsPathRooted(path) || path.Contains('\0')) return "";
        try
        {
            string[] files = Files.FolderExists(path) ? Files.ListFiles(path) : [path];
            foreach (string file in files) Files.OpenRead(file).Dispose();
            return $"{files.Length} {files.Sum(Files.LengthOf)} {files.Select(Files.WriteTimeOf).DefaultIfEmpty().Max().Ticks}";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
