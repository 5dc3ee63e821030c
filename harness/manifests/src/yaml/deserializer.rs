//! A serde `Deserializer` for a parsed YAML [`Node`].

use super::located::WITH_POSITION;
use super::mismatch::Mismatch;
use super::node::{Content, Node};
use serde::Deserializer;
use serde::de::{DeserializeOwned, DeserializeSeed, EnumAccess, Error, MapAccess, SeqAccess, VariantAccess, Visitor};
use serde_json::Value;

type Result<T> = std::result::Result<T, Mismatch>;
type Names = &'static [&'static str];

/// The null node that stands in for the content of an enum variant which is written as `name` instead of
/// `{name: settings}`.
static NO_SETTINGS: Node = Node { line: 0, column: 0, content: Content::Null };

fn read<'de, S: DeserializeSeed<'de>>(seed: S, node: &Node) -> Result<S::Value> {
    seed.deserialize(node).map_err(|mismatch| mismatch.at(node))
}

/// Reads a number or a boolean. A quoted one, such as `'80'`, is accepted too.
fn scalar<T: DeserializeOwned>(node: &Node, expected: &str) -> Result<T> {
    let scalar = match &node.content {
        Content::Scalar { value: Value::String(text), .. } => serde_json::from_str(text).ok(),
        Content::Scalar { value, .. } => T::deserialize(value).ok(),
        _ => None,
    };
    scalar.ok_or_else(|| Mismatch::expected(expected))
}

macro_rules! scalars {
    ($($method:ident => $visit:ident, $expected:literal;)*) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
            visitor.$visit(scalar(self, $expected)?)
        }
    )*};
}

impl<'de> Deserializer<'de> for &Node {
    type Error = Mismatch;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        match &self.content {
            Content::Null => visitor.visit_unit(),
            Content::Scalar { value, .. } => value.clone().deserialize_any(visitor).map_err(Mismatch::custom),
            Content::List(_) => self.deserialize_seq(visitor),
            Content::Map(_) => self.deserialize_map(visitor),
        }
    }

    scalars! {
        deserialize_bool => visit_bool, "`true` or `false`";
        deserialize_u8 => visit_u8, "a whole number from 0 to 255";
        deserialize_u16 => visit_u16, "a whole number from 0 to 65535";
        deserialize_u32 => visit_u32, "a whole number from 0 to 4294967295";
        deserialize_u64 => visit_u64, "a whole number that is not negative";
        deserialize_i32 => visit_i32, "a whole number of 32 bits";
        deserialize_i64 => visit_i64, "a whole number";
        deserialize_f64 => visit_f64, "a number";
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        match &self.content {
            Content::Scalar { text, .. } => visitor.visit_str(text),
            Content::Null => Err(Mismatch::custom("a key or a string is missing here")),
            Content::List(_) | Content::Map(_) => Err(Mismatch::expected("a string")),
        }
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        self.deserialize_str(visitor)
    }

    fn deserialize_identifier<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        self.deserialize_str(visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        match self.content {
            Content::Null => visitor.visit_none(),
            _ => visitor.visit_some(self),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, name: &'static str, visitor: V) -> Result<V::Value> {
        if name != WITH_POSITION {
            return visitor.visit_newtype_struct(self);
        }
        let line = Node::from_number(self.line);
        let column = Node::from_number(self.column);
        visitor.visit_seq(Items([&line, &column, self].into_iter()))
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        let Some(items) = self.items() else { return Err(Mismatch::expected("a list")) };
        visitor.visit_seq(Items(items.iter()))
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value> {
        match self.items() {
            Some(items) if items.len() == length => self.deserialize_seq(visitor),
            _ => Err(Mismatch::expected(&format!("a list of {length} values"))),
        }
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(self, _: &str, length: usize, visitor: V) -> Result<V::Value> {
        self.deserialize_tuple(length, visitor)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        let Some(entries) = self.entries() else { return Err(Mismatch::custom("keys with values are expected here")) };
        visitor.visit_map(Entries(entries))
    }

    fn deserialize_struct<V: Visitor<'de>>(self, _: &str, _: Names, visitor: V) -> Result<V::Value> {
        self.deserialize_map(visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(self, _: &str, variants: Names, visitor: V) -> Result<V::Value> {
        match self.entries() {
            Some([(name, settings)]) => visitor.visit_enum(Variant { name, settings }),
            _ if self.text().is_some() => visitor.visit_enum(Variant { name: self, settings: &NO_SETTINGS }),
            _ => Err(Mismatch::expected(&format!("exactly one of {}", variants.join(", ")))),
        }
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        visitor.visit_unit()
    }

    serde::forward_to_deserialize_any! { i8 i16 f32 char bytes byte_buf unit unit_struct }
}

/// The items of a list that are still to be read.
struct Items<I>(I);

impl<'de, 'a, I: Iterator<Item = &'a Node>> SeqAccess<'de> for Items<I> {
    type Error = Mismatch;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        let Some(item) = self.0.next() else { return Ok(None) };
        read(seed, item).map(Some)
    }
}

/// The entries of a map that are still to be read.
struct Entries<'a>(&'a [(Node, Node)]);

impl<'de> MapAccess<'de> for Entries<'_> {
    type Error = Mismatch;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>> {
        let Some((key, _)) = self.0.first() else { return Ok(None) };
        read(seed, key).map(Some)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value> {
        let Some((_, value)) = self.0.split_off_first() else { return Err(Mismatch::expected("a key")) };
        read(seed, value)
    }
}

/// A variant of an enum: `name`, or `{name: settings}`.
struct Variant<'a> {
    name: &'a Node,
    settings: &'a Node,
}

impl<'de> EnumAccess<'de> for Variant<'_> {
    type Error = Mismatch;
    type Variant = Self;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self)> {
        Ok((read(seed, self.name)?, self))
    }
}

impl<'de> VariantAccess<'de> for Variant<'_> {
    type Error = Mismatch;

    fn unit_variant(self) -> Result<()> {
        match self.settings.content {
            Content::Null => Ok(()),
            _ => Err(Mismatch::custom("this value has no settings: write its name alone").at(self.settings)),
        }
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value> {
        read(seed, self.settings)
    }

    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value> {
        self.settings.deserialize_tuple(length, visitor).map_err(|mismatch| mismatch.at(self.settings))
    }

    fn struct_variant<V: Visitor<'de>>(self, _: Names, visitor: V) -> Result<V::Value> {
        self.settings.deserialize_map(visitor).map_err(|mismatch| mismatch.at(self.settings))
    }
}
