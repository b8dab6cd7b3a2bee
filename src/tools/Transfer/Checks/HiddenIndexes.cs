using System;
using Hexad.Client;

namespace Hexad.Transfer;

/// <summary>Search indexes that a login must not list.</summary>
internal static class HiddenIndexes
{
    /// <summary>Whether a server may have some. One that lacks the command has none.</summary>
    /// <param name="error">Its error for FT._LIST.</param>
    /// <param name="askInfo">Gets its reply to INFO search.</param>
    public static bool MayExist(string error, Func<Reply?> askInfo) => error.Contains("NOPERM ", StringComparison.Ordinal)
        && InfoText.Field(askInfo()?.Text ?? "", "search_number_of_indexes") != "0";
}
