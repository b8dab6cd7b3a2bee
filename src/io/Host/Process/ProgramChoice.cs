using System.Runtime.Intrinsics.X86;
using Hexad.Core;
using Hexad.Host.Native;

namespace Hexad.Host.Process;

/// <summary>A program that is compiled ahead of time uses AVX2 always or never. So packages for x86-64 have both.</summary>
public static class ProgramChoice
{
    /// <summary>Hands this process over to the program with AVX2, if this is the other one, and the machine can run that.</summary>
    public static void TakeFastest()
    {
        if (X86Base.IsSupported && !Avx2.IsSupported && Platform.IsNative) LinuxHandOver.ToFasterProgram();
    }
}
