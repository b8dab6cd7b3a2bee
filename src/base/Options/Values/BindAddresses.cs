using System;
using System.Collections.Generic;
using System.Linq;

namespace Hexad.Options;

/// <summary>
/// The option bind: addresses to listen on. An address with a '-' prefix may be unavailable; "*" and "::*" are all addresses.
/// </summary>
public sealed class BindAddresses : IOptionValue<BindAddresses>
{
    private const int MaxCount = 16;

    private BindAddresses(string[] addresses) => Addresses = addresses;

    /// <summary>The addresses as they were written. If there are none, the node does not listen on TCP.</summary>
    public string[] Addresses { get; }

    public static string? TryParse(ReadOnlySpan<string> words, BindAddresses? old, OptionSource source, out BindAddresses value)
    {
        value = old ?? new BindAddresses([]);
        if (words.Length > MaxCount) return OptionErrors.TooManyAddresses;
        foreach (string word in words)
            if (word.StartsWith('#') || (word.Length > 0 && ConfigTokens.QuoteIfNeeded(word) != word)) return OptionErrors.NotAnAddress;
        value = new BindAddresses([.. words.ToArray().Where(static word => word.Length > 0)]);
        return null;
    }

    public string Format() => string.Join(' ', Addresses);

    public IEnumerable<string> FileLines() => [Addresses.Length == 0 ? "\"\"" : string.Join(' ', Addresses.Select(Quoted))];

    private static string Quoted(string address) => address.All(IsPlain) ? address : ConfigTokens.Quote(address);

    private static bool IsPlain(char c) => char.IsAsciiLetterOrDigit(c) || "-.:*%_".Contains(c, StringComparison.Ordinal);
}
