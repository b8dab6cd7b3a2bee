using System.IO;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>
/// certbot's files are closed to the service, and stay so. After a renewal, certbot runs this script as root. The script has the paths
/// itself: if root took them from the machine's directory, the service could ask for any file.
/// </summary>
internal static class CertbotHook
{
    /// <summary>Null unless the certificate is in <c>live/NAME</c> of certbot.</summary>
    public static string? FileFor(CertificateSource source)
    {
        string? live = Path.GetDirectoryName(Path.GetDirectoryName(source.CertificateFile));
        string hooks = Path.Join(Path.GetDirectoryName(live), "renewal-hooks", "deploy");
        return Path.GetFileName(live) == "live" && Files.FolderExists(hooks) ? Path.Join(hooks, "hexad") : null;
    }

    public static void InstallIfNeeded(CertificateSource source, CommandLine line)
    {
        if (source.Way != RenewalWay.ByHook || FileFor(source) is not { } file) return;
        string certificate = Invocation.Word(source.CertificateFile);
        MachineDirectory.Write(file, $"""
            #!/bin/sh
            # Written by --follow-cert of Hexad. It has no effect once the machine has another certificate.
            [ -x /usr/bin/hexad ] && [ -e {MachineDirectory.PackagePath}/machine.conf ] || exit 0
            cat {certificate} {Invocation.Word(source.KeyFile)} |
                /sbin/runuser -u hexad -- /usr/bin/hexad certificate renewed --cert {certificate} --dir {MachineDirectory.PackagePath}

            """);
        if (MachineSystem.Current.Execute("chmod", ["700", file]) != 0) throw new MachineException($"Cannot make {file} executable.");
        line.Print($"certbot hands each renewal to the service with {file}.");
    }
}
