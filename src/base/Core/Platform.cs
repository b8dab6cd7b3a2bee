using System;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace Hexad.Core;

/// <summary>
/// Which of the two hosts this process uses. The native one calls the C library of Linux and OpenSSL. The portable one uses only .NET, for
/// development and tests on other systems (docs/design/host.md). Code that uses a type with native calls asks <see cref="IsNative"/> first.
/// </summary>
public static class Platform
{
    /// <summary>The environment variable whose value <c>portable</c> selects the portable host on Linux, too.</summary>
    public const string Variable = "HEXAD_HOST";

    /// <summary>Whether the native host is used.</summary>
    public static bool IsNative { get; } = OperatingSystem.IsLinux()
        && RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.Arm64
        && Environment.GetEnvironmentVariable(Variable) != "portable";

    /// <summary>The name of the host.</summary>
    public static string HostName => IsNative ? "native" : "portable";

    /// <summary>The instructions that this program uses: <c>x86-64-v3</c> includes AVX2.</summary>
    public static string InstructionSet => RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => Avx2.IsSupported ? "x86-64-v3" : "x86-64-v2",
        Architecture.Arm64 => "arm64",
        Architecture other => other.ToString().ToLowerInvariant(),
    };
}
