using System;
using System.Linq;
using Hexad.Core;

namespace Hexad.Commands;

/// <summary>What names a module's data in RDB files: nine characters of six bits, then ten bits of version.</summary>
public readonly record struct ModuleId(ulong Bits)
{
    private const string Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    private const int NameLength = 9, VersionBits = 10;

    /// <summary>The version of the encoding.</summary>
    public int Version => (int)(Bits & (1 << VersionBits) - 1);

    /// <summary>The name of the data type.</summary>
    public string Name
    {
        get
        {
            Span<char> name = stackalloc char[NameLength];
            ulong bits = Bits >> VersionBits;
            for (int i = name.Length - 1; i >= 0; i--, bits >>= 6) name[i] = Alphabet[(int)(bits & 63)];
            return new string(name);
        }
    }

    /// <summary>The id of a name and a version.</summary>
    public static ModuleId Of(string name, int version)
    {
        Invariant.That(name.Length == NameLength && name.All(Alphabet.Contains) && version >> VersionBits == 0);
        ulong bits = 0;
        foreach (char letter in name) bits = bits << 6 | (uint)Alphabet.IndexOf(letter, StringComparison.Ordinal);
        return new ModuleId(bits << VersionBits | (uint)version);
    }

    /// <summary>Whether the other id is that of the same type, in any version.</summary>
    public bool HasNameOf(ModuleId other) => Bits >> VersionBits == other.Bits >> VersionBits;
}
