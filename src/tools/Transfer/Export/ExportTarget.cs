using System;
using Hexad.Backup;
using Hexad.Client;
using Hexad.ClusterTool;

namespace Hexad.Transfer;

/// <summary>Where an export goes.</summary>
/// <param name="File">The path of the dump; null if the server gets the keys itself.</param>
/// <param name="Server">The server that gets the keys or loads the file; null if none is named.</param>
/// <param name="Software">What has to hold the values.</param>
internal sealed record ExportTarget(string? File, TargetServer? Server, TargetSoftware Software) : IDisposable
{
    /// <summary>The server, if it gets the keys itself.</summary>
    public TargetServer? Receiver => File is null ? Server : null;

    /// <summary>Connects to a URL or to HOST:PORT, or checks a path.</summary>
    public static ExportTarget Open(string name, ClusterRequest request, ClusterLog log)
    {
        if (request is { Exact: true, KeepsOtherKeys: true })
            throw new ImportException($"{log.Option("exact")} deletes the keys that {log.Option("keep-other-keys")} keeps. Choose one.");
        if (IsServer(name))
        {
            return request.ExportFor is null ? Connect(file: null, name, request, log)
                : throw new ImportException($"{log.Option("for")} is an option for files. A server is asked what it can hold.");
        }

        if (!name.EndsWith(".rdb", StringComparison.Ordinal) || Files.FolderExists(name))
            throw new ImportException("Name a server, as in redis://HOST:PORT, or a file that ends in .rdb.");
        if (request.Exact) throw new ImportException($"{log.Option("exact")} is an option for servers. A file has no other data.");
        if (ProcessArguments.FaultOfPath(name) is { } fault) throw new ImportException(fault);
        if (!Files.FolderExists(DumpWriter.FolderOf(name))) throw new ImportException($"The directory of {name} does not exist.");
        if (request.ExportFor is not { } loader) return new(name, null, TargetSoftware.Newest);
        return IsServer(loader) ? Connect(name, loader, request, log) : new(name, null, TargetSoftware.Named(loader));
    }

    public void Dispose() => Server?.Dispose();

    public override string ToString() => File ?? $"{Software} at {Server!.Address}";

    // A login needs a URL: in USER:DIGITS@HOST, the password would be taken for a port.
    private static bool IsServer(string text) =>
        text.Contains("://", StringComparison.Ordinal) || (!text.AsSpan().ContainsAny('@', '/') && Endpoint.TryParse(text, out _));

    // The URL and the files for TLS mean what they do for the other server of an import.
    private static ExportTarget Connect(string? file, string url, ClusterRequest request, ClusterLog log)
    {
        ClusterRequest other = request with { From = url };
        string? error = ImportOptions.ResolveSource(ref other);
        if (error is not null || !Endpoint.TryParse(other.From!, out Endpoint address))
            throw new ImportException($"The URL of the target is invalid: {error ?? "It has no usable address"}.");
        var server = new TargetServer(address, HostNameGuard.AddTo(other, log).FromCredentials);
        return new(file, server, server.Software);
    }
}
