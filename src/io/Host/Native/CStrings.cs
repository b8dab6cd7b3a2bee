using System;
using System.Runtime.InteropServices;
using Hexad.Core;

namespace Hexad.Host.Native;

/// <summary>The arguments or the environment of a new program. Unsafe contract: each block is freed once.</summary>
internal static unsafe class CStrings
{
    /// <summary>Texts as an array of C strings that ends with null.</summary>
    internal static byte** Block(string[] texts)
    {
        var block = (byte**)NativeMemory.AllocZeroed((nuint)(texts.Length + 1), (nuint)sizeof(byte*));
        for (int i = 0; i < texts.Length; i++)
        {
            byte[] bytes = LosslessUtf8.GetBytes(texts[i]);
            block[i] = (byte*)NativeMemory.AllocZeroed((nuint)bytes.Length + 1);
            bytes.CopyTo(new Span<byte>(block[i], bytes.Length));
        }

        return block;
    }

    /// <summary>Frees a <see cref="Block"/>.</summary>
    internal static void Free(byte** block)
    {
        for (byte** at = block; *at is not null; at++) NativeMemory.Free(*at);
        NativeMemory.Free(block);
    }
}
