using System;
using System.Collections.Generic;
using System.Diagnostics;
using Hexad.Core;
using Hexad.Memory;
using Xunit;

namespace Hexad.Structures.Tests;

/// <summary>Measures the memory of the whole process, so no other test may run at the same time.</summary>
[CollectionDefinition(nameof(ReturnedMemoryTests), DisableParallelization = true)]
[Collection(nameof(ReturnedMemoryTests))]
public class ReturnedMemoryTests
{
    // Earlier tests leave free space in the heaps of malloc, which it uses for large blocks and does not return.
    [Fact]
    public void Memory_is_measured_in_a_new_process()
    {
        string[] arguments = ["-noColor", "-explicit", "only", "-class", typeof(ReturnedMemoryTests).FullName!];
        using Process child = Process.Start(new ProcessStartInfo(Environment.ProcessPath!, arguments) { RedirectStandardOutput = true })!;
        string output = child.StandardOutput.ReadToEnd();
        child.WaitForExit();
        Assert.True(child.ExitCode == 0 && output.Contains("Total: 4, Errors: 0, Failed: 0, Skipped: 0, Not Run: 1"), output);
    }

    [Theory(Explicit = true)]
    [InlineData(5_000, 60_000, false)]
    [InlineData(20_000, 20_000, true)]
    [InlineData(300_000, 1_500_000, false)]
    public void Memory_of_larger_blocks_goes_back_to_the_system_although_a_few_blocks_stay(int least, int most, bool trims)
    {
        const long FullBytes = 300_000_000;
        using var memory = new SlabAllocator();
        var dice = new SeededRandom(5);
        var blocks = new List<(nint Block, nuint Bytes)>();
        long before = Environment.WorkingSet;
        while (memory.UsedBytes < FullBytes)
        {
            nuint bytes = (nuint)(least + dice.Below(most - least + 1));
            nint block = memory.Allocate(bytes);
            unsafe
            {
                new Span<byte>((void*)block, (int)bytes).Fill(1);
            }

            blocks.Add((block, bytes));
        }

        Assert.True(Environment.WorkingSet - before > FullBytes / 2);
        int stay = blocks.Count / 100;
        for (int i = 0; i < blocks.Count; i++)
            if (i % 100 != 99) memory.Free(blocks[i].Block, blocks[i].Bytes);
        memory.Validate();
        if (trims) memory.Trim();
        memory.Age();
        memory.Age();
        while (memory.KeepsTooMuch) memory.TrimNext();
        Assert.InRange(memory.ReservedBytes, memory.UsedBytes, FullBytes / 5);
        Assert.True(Environment.WorkingSet - before < FullBytes / 4);
        for (int i = 99; i < blocks.Count; i += 100, stay--) memory.Free(blocks[i].Block, blocks[i].Bytes);
        Assert.Equal(0, stay);
        Assert.Equal(0, memory.UsedBytes);
    }
}
