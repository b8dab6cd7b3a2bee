// Data of a module that belongs to no key:
//
//   record = id  UINT when  (tag value)*  EOF          id: nine characters of six bits, then ten bits of version
//
// The modules of Redis Stack write such records even if they are not used, with a count of 0 for their indexes, dictionaries, libraries or
// graphs. Nothing is lost by skipping those. Any other record is refused.
using Hexad.Commands;

namespace Hexad.Persistence.Rdb;

/// <summary>Reads the AUX records of modules.</summary>
internal static class ModuleAux
{
    private const int EndTag = 0;
    private const int SignedTag = 1;
    private const int UnsignedTag = 2;
    private const int MaxCounts = 8;
    private const string Indexes = "ft_index0";
    private const string Dictionaries = "scdtype00";

    /// <summary>Skips a record that describes nothing. Returns why the record cannot be skipped, or null.</summary>
    public static string? Skip(ref RdbCursor cursor)
    {
        string module = new ModuleId(cursor.Unsigned()).Name;
        bool isEmpty = module is Indexes or Dictionaries or "GearsType" or "graphdata" && HasOnlyZeros(ref cursor);
        if (isEmpty || !cursor.IsGood) return null;
        return $"The RDB file contains AUX module data I can't load: no matching module '{module}'" + module switch
        {
            Indexes => ". It has search indexes: remove them with FT.DROPINDEX, which keeps the keys, and save again",
            Dictionaries => ". It has search dictionaries: remove their terms with FT.DICTDEL, and save again",
            _ => "",
        };
    }

    private static bool HasOnlyZeros(ref RdbCursor cursor)
    {
        if (cursor.Length() != UnsignedTag) return false;
        // Whether the record was written before or after the keys.
        cursor.Length();
        for (int counts = 0; counts <= MaxCounts; counts++)
        {
            long tag = cursor.Length();
            if (tag == EndTag) return true;
            if (tag is not (SignedTag or UnsignedTag) || cursor.Unsigned() != 0) return false;
        }

        return false;
    }
}
