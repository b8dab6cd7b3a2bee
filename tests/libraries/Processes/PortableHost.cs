using System;
using System.IO;
using System.Linq;
using System.Reflection;
using System.Runtime.InteropServices;

namespace Hexad.Processes;

/// <summary>Runs tests on the host for Windows and macOS. The host belongs to the process, so they need another one.</summary>
public static class PortableHost
{
    /// <summary>What selects it, for env(1).</summary>
    public const string Setting = "HEXAD_HOST=portable";

    /// <summary>Whether this process and those that it starts use it.</summary>
    public static bool IsUsed => Environment.GetEnvironmentVariable("HEXAD_HOST") == "portable";

    /// <summary>Runs the tests of this test program whose full names match one of the patterns.</summary>
    public static Outcome RunTests(params string[] patterns) => Shell.Run(
        "env",
        [
            Setting, Path.ChangeExtension(Assembly.GetEntryAssembly()!.Location, null), "-noColor",
            .. patterns.SelectMany(static pattern => (string[])["-method", pattern]),
        ],
        limitMs: 240_000);

    /// <summary>On the portable host, makes every imported call of these assemblies throw. Those of POSIX are not imported.</summary>
    public static void ForbidNativeCalls()
    {
        if (!IsUsed) return;
        foreach (string name in (string[])["Hexad.Core", "Hexad.Tls", "Hexad.Host"])
        {
            NativeLibrary.SetDllImportResolver(Assembly.Load(name), static (library, caller, _) =>
                throw new InvalidOperationException($"{caller.GetName().Name} calls {library} on the portable host"));
        }
    }
}
