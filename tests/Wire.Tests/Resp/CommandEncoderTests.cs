using System;
using Hexad.Core;
using Hexad.Wire.Resp;
using Xunit;

namespace Hexad.Wire.Tests.Resp;

/// <summary>The buffer of encoded commands.</summary>
public sealed class CommandEncoderTests
{
    [Fact]
    public void A_buffer_that_grows_in_place_has_the_same_bytes_and_takes_little_more_than_their_length()
    {
        CommandEncoder usual = new(), inPlace = new() { GrowsInPlace = true };
        byte[] argument = new byte[100_003];
        long before = NativeBytes();
        for (int i = 0; i < 340; i++)
        {
            Array.Fill(argument, (byte)i);
            foreach (CommandEncoder encoder in (CommandEncoder[])[usual, inPlace])
            {
                encoder.Begin(1);
                encoder.Add(argument);
                if (i % 100 == 0) encoder.Insert(i, "#note\r\n"u8);
            }
        }

        Assert.True(usual.Bytes.SequenceEqual(inPlace.Bytes) && usual.Bytes.SequenceEqual(inPlace.Memory.Span));
        Assert.InRange(NativeBytes() - before, inPlace.Length, inPlace.Length * 11L / 10);
        inPlace.Clear();
        inPlace.Add(7);
        Assert.Equal(before, NativeBytes());
        Assert.Equal("$1\r\n7\r\n"u8, inPlace.Bytes);

        static long NativeBytes() => NativeBlock.BytesOfThread.Taken - NativeBlock.BytesOfThread.Returned;
    }
}
