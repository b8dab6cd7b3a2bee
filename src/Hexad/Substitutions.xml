<!-- The Arabic and Greek stemmers keep their affixes in collections of J2N, and never compare or print those. The methods that would
     do so use "dynamic" and reflection, which a native program cannot run, and which would add 1.5 MB to it. -->
<linker>
  <assembly fullname="J2N">
    <type fullname="J2N.Collections.CollectionUtil">
      <method signature="System.Boolean Equals(System.Object,System.Object)" body="remove" />
      <method signature="System.Int32 GetHashCode(System.Object)" body="remove" />
      <method signature="System.String ToStringImpl(System.Object,System.Type,System.IFormatProvider)" body="remove" />
    </type>
    <type fullname="J2N.TypeExtensions">
      <method signature="System.Boolean ImplementsGenericInterface(System.Type,System.Type)" body="remove" />
    </type>
  </assembly>
</linker>
