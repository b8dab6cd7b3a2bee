using System;
using System.IO;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Host.Native;

/// <summary>
/// Replaces this process by the program for x86-64-v3. A package has it in the directory <c>x86-64-v3</c> beside the one for x86-64-v2,
/// under the same name, so that process lists show no difference.
/// <para>Unsafe contract: the C library's table of features lives as long as the process.</para>
/// </summary>
internal static unsafe class LinuxHandOver
{
    // struct cpuid_feature: what CPUID has returned in EAX to EDX, and then the bits of these that can be used.
    private const int ActiveWord = 4, Ebx = 1, Ecx = 2;
    private const uint BasicLeaf = 0, StructuredLeaf = 1, ExtendedLeaf = 2;
    private const uint FmaMovbeAvxF16c = (1u << 12) | (1u << 22) | (1u << 28) | (1u << 29);
    private const uint Bmi1Avx2Bmi2 = (1u << 3) | (1u << 5) | (1u << 8);
    private const uint Lzcnt = 1u << 5;

    /// <summary>Returns only if there is no such program, or it cannot run here.</summary>
    internal static void ToFasterProgram()
    {
        const string Arguments = "/proc/self/cmdline";
        if (Environment.ProcessPath is not { } self || !CanRunV3()) return;
        string faster = Path.Join(Path.GetDirectoryName(self), "x86-64-v3", "hexad");
        var files = new LinuxFiles();
        if (!files.Exists(faster) || files.Read(Arguments, out byte[] bytes) != SystemError.None) return;
        byte** arguments = CStrings.Block(LosslessUtf8.GetString(bytes).Split('\0')[..^1]);
        LibC.Execute(faster, arguments);
        Console.Error.WriteLine($"Can't run {faster}: {LibC.Error.Text()}. Continuing without AVX2.");
        CStrings.Free(arguments);
    }

    // CPUID alone does not show whether the kernel saves the wide registers. glibc has asked, and has this function since 2.33.
    private static bool CanRunV3()
    {
        if (!NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "__x86_get_cpuid_feature_leaf", out nint found)) return false;
        bool Has(uint leaf, int register, uint bits) =>
            (((delegate* unmanaged<uint, uint*>)found)(leaf)[ActiveWord + register] & bits) == bits;
        return Has(BasicLeaf, Ecx, FmaMovbeAvxF16c) && Has(StructuredLeaf, Ebx, Bmi1Avx2Bmi2) && Has(ExtendedLeaf, Ecx, Lzcnt);
    }
}
