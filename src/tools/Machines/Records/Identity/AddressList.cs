using System.Collections.Generic;
using System.Linq;

using Hexad.Client;

namespace Hexad.Machines;

/// <summary>A file with the IP address of a machine on each line. A missing one is an empty list.</summary>
internal static class AddressList
{
    public static string[] Read(string file) => Files.Exists(file) ? [.. Files.ReadAllLines(file).Where(JoinToken.IsAddress)] : [];

    public static void Write(string file, IEnumerable<string> addresses)
    {
        string text = ConfigText.Join(addresses);
        if (text.Length > 0 || Files.Exists(file)) MachineDirectory.Write(file, text);
    }
}
