namespace Hexad.Machines;

/// <summary>Formats a size of memory or disk space for messages.</summary>
internal static class SizeText
{
    public static string Of(long bytes) => bytes >= 1L << 30 ? $"{bytes / (double)(1L << 30):0.#} GB" : $"{bytes >> 20} MB";
}
