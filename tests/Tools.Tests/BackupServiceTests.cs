using System;
using System.IO;
using Hexad.Client;
using Xunit;

namespace Hexad.Tools.Tests;

/// <summary>What a continuous backup has to outlive.</summary>
public sealed class BackupServiceTests
{
    [Fact]
    public void Output_on_a_full_disk_is_dropped_and_goes_on_afterwards()
    {
        using var disk = new Disk { IsFull = true };
        var console = new ToolConsole(Stream.Null, disk, Stream.Null) { OutlivesOutput = true };
        foreach (string line in (string[])["lost", "kept"])
        {
            console.Write(line);
            console.Flush();
            disk.IsFull = false;
        }

        Assert.Equal("kept"u8.ToArray(), disk.ToArray());
    }

    private sealed class Disk : MemoryStream
    {
        public bool IsFull { get; set; }

        public override void Write(ReadOnlySpan<byte> buffer) => base.Write(IsFull ? throw new IOException("No space left") : buffer);
    }
}
